# What other projects find with find_package(covey): the client library, and the
# programs.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

if(NOT COVEY_CLIENT_ONLY)
  install(TARGETS coveyd covey RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
  install(FILES configs/annotated.conf configs/cluster.conf configs/haproxy.cfg
                configs/monitoring/alerts.yml configs/monitoring/grafana.json
          DESTINATION ${CMAKE_INSTALL_DATADIR}/covey)
endif()
if(TARGET covey_bench)
  # Built by `make bench` and `make test-gate` only.
  install(TARGETS covey_bench RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} OPTIONAL)
endif()

foreach(name core messages network client)
  set_target_properties(covey_${name} PROPERTIES EXPORT_NAME ${name})
  install(TARGETS covey_${name} EXPORT covey ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR})
endforeach()
target_include_directories(covey_core INTERFACE $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)

# The public headers. Other headers are installed only if these include them.
list(TRANSFORM api REPLACE "^client/api/" "covey/" OUTPUT_VARIABLE wanted)
list(APPEND wanted covey/messages/network/dialer.hpp)
install(DIRECTORY ${PROJECT_BINARY_DIR}/generated/covey/messages
        DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/covey COMPONENT headers FILES_MATCHING PATTERN "*.pb.h")
install(CODE "set(wanted \"${wanted}\")
  set(from \"${COVEY_INCLUDE}\")
  set(to \"${CMAKE_INSTALL_INCLUDEDIR}\")
  include(\"${PROJECT_SOURCE_DIR}/client/install_headers.cmake\")" COMPONENT headers)

set(package ${CMAKE_INSTALL_LIBDIR}/cmake/covey)
install(EXPORT covey NAMESPACE covey:: DESTINATION ${package})
file(WRITE ${PROJECT_BINARY_DIR}/coveyConfig.cmake [[
include(CMakeFindDependencyMacro)
find_dependency(Threads)
find_dependency(Protobuf)
find_dependency(OpenSSL)
find_dependency(absl)
include(${CMAKE_CURRENT_LIST_DIR}/covey.cmake)
]])
# Programs that ask for 0.1 must still find it.
write_basic_package_version_file(${PROJECT_BINARY_DIR}/coveyConfigVersion.cmake
                                 COMPATIBILITY SameMajorVersion)
install(FILES ${PROJECT_BINARY_DIR}/coveyConfig.cmake
              ${PROJECT_BINARY_DIR}/coveyConfigVersion.cmake DESTINATION ${package})
