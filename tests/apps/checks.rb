# Assertions and waiting for the scenarios. The test that runs a scenario limits its time.

def check_equal(expected, actual)
  raise "expected #{expected.inspect}, got #{actual.inspect}" unless expected == actual
end

def wait_until
  sleep 0.05 until yield
end
