cmake_minimum_required(VERSION 3.25)
project(covey VERSION 0.7.0 LANGUAGES CXX C)

# Another project, which has this one by FetchContent or add_subdirectory, gets
# the client library: nodes need more of Debian's packages.
set(used_by_another ON)
if(PROJECT_IS_TOP_LEVEL)
  set(used_by_another OFF)
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
  # Checks stay on in release. A request runs through much code once, and touches the fewest
  # cache lines if each function starts a line and has no padding inside.
  set(CMAKE_CXX_FLAGS_RELEASE "-O2 -fno-plt")
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    string(APPEND CMAKE_CXX_FLAGS_RELEASE " -falign-functions=64 -fno-align-jumps -fno-align-loops")
    # GCC collects no garbage below this many KB, which most units need anyway.
    string(APPEND CMAKE_CXX_FLAGS_RELEASE " --param=ggc-min-heapsize=1200000")
  endif()
endif()
option(COVEY_CLIENT_ONLY "Build nothing but the client library" ${used_by_another})
option(COVEY_UNITY "Compile several sources at a time: less work where all are compiled" ON)
set(COVEY_SANITIZE "" CACHE STRING "Sanitizers, e.g. address,undefined")
option(COVEY_FUZZ "Build fuzz targets (Clang only)" OFF)
set(COVEY_SLOTS "" CACHE STRING "Slots of simulated clusters; with it only covey_simulate can be built")
if(COVEY_SLOTS)
  add_compile_definitions(COVEY_SLOTS=${COVEY_SLOTS})
endif()

# More at a time saves little, and costs who changes one of them.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 8)

set(CMAKE_CXX_STANDARD 17)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)

find_program(CCACHE ccache)
find_library(MIMALLOC mimalloc)
if(CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # What was compiled in one checkout is found from another.
  set(environment CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1)
  if(PROJECT_IS_TOP_LEVEL AND MIMALLOC AND NOT CMAKE_CROSSCOMPILING)
    # The compiler is faster with this allocator.
    list(APPEND environment LD_PRELOAD=${MIMALLOC})
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env ${environment} ${CCACHE})
endif()
find_program(MOLD mold)
if(MOLD AND PROJECT_IS_TOP_LEVEL)
  add_link_options(-fuse-ld=mold)
endif()

find_package(Threads REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(Protobuf 3.21 REQUIRED)
find_package(absl REQUIRED)
find_library(UNISTRING unistring REQUIRED)
find_path(XXHASH_INCLUDE_DIR xxhash.h REQUIRED)
find_path(CAF_INCLUDE_DIR caf/all.hpp REQUIRED)
find_library(CAF_CORE caf_core REQUIRED)
find_library(CAF_IO caf_io REQUIRED)
file(STRINGS "${CAF_INCLUDE_DIR}/caf/config.hpp" caf_version REGEX "#define CAF_VERSION 1706")
if(NOT caf_version)
  message(FATAL_ERROR "CAF 0.17.6 is required, exactly: install libcaf-dev of Debian 12 or 13.")
endif()
if(NOT COVEY_CLIENT_ONLY)
  find_package(spdlog REQUIRED)
  find_package(CLI11 REQUIRED)
  find_package(nlohmann_json REQUIRED)
  find_package(ZLIB REQUIRED)
  find_package(CURL REQUIRED)
  find_package(pugixml REQUIRED)
  find_path(WIREDTIGER_INCLUDE_DIR wiredtiger.h REQUIRED)
  find_library(WIREDTIGER wiredtiger REQUIRED)
  # covey edits WiredTiger's metadata and reads its blocks, and neither format is a public interface.
  file(STRINGS "${WIREDTIGER_INCLUDE_DIR}/wiredtiger.h" wiredtiger_version
       REGEX "WIREDTIGER_VERSION_STRING.*WiredTiger 3[.]2[.]1:")
  if(NOT wiredtiger_version)
    message(FATAL_ERROR "WiredTiger 3.2.1 is required, exactly: install libwiredtiger-dev of Debian 12 or 13.")
  endif()
  find_library(MIMALLOC mimalloc REQUIRED)
  find_path(BOOST_INCLUDE_DIR boost/beast.hpp REQUIRED)
  find_path(LUA_INCLUDE_DIR lua.hpp PATH_SUFFIXES lua5.1 REQUIRED)
  # Static, because actors/redis/lua/lua_strings.cpp replaces a function inside it.
  find_library(LUA_ARCHIVE liblua5.1.a REQUIRED)
  find_library(LUA_CJSON_ARCHIVE liblua5.1-cjson.a REQUIRED)
  find_library(LUA_BITOP_ARCHIVE liblua5.1-bitop.a REQUIRED)
  find_path(ZSTD_INCLUDE_DIR zstd.h REQUIRED)
  find_library(ZSTD zstd REQUIRED)
  find_library(SIMDJSON simdjson REQUIRED)
endif()

add_library(covey_options INTERFACE)
target_compile_options(covey_options INTERFACE -Wall -Wextra -Wpedantic -Wshadow
  -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/= -fmacro-prefix-map=${PROJECT_BINARY_DIR}/include/covey/=)
if(COVEY_UNITY AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # It takes sources that another file includes for headers.
  target_compile_options(covey_options INTERFACE -Wno-subobject-linkage)
endif()
if(COVEY_SANITIZE)
  # CAF binds null references when it spawns functions without arguments.
  add_compile_options(-fsanitize=${COVEY_SANITIZE} -fno-sanitize=null
                      -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${COVEY_SANITIZE})
endif()
# These checks would lengthen almost every function, so only the fuzzers have them. ASan still finds
# a bad pointer where it is used. Unoptimized templates also leave out the check of scopes.
set(light_checks)
if(COVEY_SANITIZE MATCHES address AND CMAKE_CXX_COMPILER_ID MATCHES Clang AND NOT COVEY_FUZZ)
  add_compile_options(-fno-sanitize=alignment,function,nonnull-attribute,pointer-overflow,vptr
                      -fsanitize-address-use-after-return=never)
  set(light_checks -fno-sanitize-address-use-after-scope)
endif()
if(COVEY_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()

# All headers are included as those who use covey do it: "covey/core/cluster/ring/ring.hpp"
# is core/cluster/ring/ring.hpp, "covey/client.hpp" is client/api/client.hpp. So no folder
# of another project can be taken for one of ours.
set(COVEY_INCLUDE ${PROJECT_BINARY_DIR}/include)
file(MAKE_DIRECTORY ${COVEY_INCLUDE}/covey)
file(GLOB api RELATIVE ${PROJECT_SOURCE_DIR} CONFIGURE_DEPENDS client/api/*.hpp)
set(included core messages client ${api})
if(NOT COVEY_CLIENT_ONLY)
  list(APPEND included storage actors runtime bench tests)
endif()
foreach(path IN LISTS included)
  get_filename_component(name ${path} NAME)
  file(CREATE_LINK ${PROJECT_SOURCE_DIR}/${path} ${COVEY_INCLUDE}/covey/${name} SYMBOLIC)
endforeach()

# Sources that no request runs through. They compile faster with less optimization.
string(JOIN "|" cold_sources
  "actors/(access|admin|scaling|survey)/"
  "actors/node/(address_book|disk_trust|kinship|latency_publisher|supervisor|ticker)"
  "actors/redis/commands[_/](reference|cluster_|dump_|function_|introspection_|monitoring_|sentinel_|tracking_|client_c|key_counts)"
  "actors/redis/services/[a-z]+_surveys" "actors/redis/services/client_queries" "actors/redis/services/failover_watch"
  "actors/redis/services/script_exchange" "actors/redis/services/slot_map"
  "actors/cluster/(epoch_|gossiper|peer_handshake|redial_planner|slot_)"
  "client/(archive|backup|command|common|description|dynamodb|import|migration|trigger)/" "messages/ini/"
  "core/cluster/(changes|rebalancing|scaling)/" "core/redis/migration/"
  "runtime/(config/|http/|startup/|.*_reference)"
  "runtime/(allocator_watch|audit_log|control_groups|disk_repair|logging|node\\.|security|systemd|warning|wiring)")

# Each unit parses and instantiates the same library templates, so a release build has large ones.
# A sanitizer build has the same ones, so that it finds no missing include that a release build hides.
function(covey_unity target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${COVEY_UNITY})
  if(NOT CMAKE_BUILD_TYPE STREQUAL Release AND NOT COVEY_SANITIZE)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
  set(hot 0)
  set(cold 0)
  foreach(source IN LISTS ARGN)
    string(REPLACE "${PROJECT_SOURCE_DIR}/" "" path ${source})
    set(kind hot)
    if(path MATCHES "^(${cold_sources})")
      set(kind cold)
    endif()
    math(EXPR unit "${${kind}} / 56")
    math(EXPR ${kind} "${${kind}} + 1")
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${kind}${unit})
    if(NOT COVEY_SANITIZE)
      set_source_files_properties(
        ${PROJECT_BINARY_DIR}/CMakeFiles/${target}.dir/Unity/unity_cold${unit}_cxx.cxx
        PROPERTIES COMPILE_OPTIONS -O1)
    endif()
    # In so large a unit, GCC would stop inlining before it has reached the smallest functions.
    # The other libraries would take half as long again to compile, for little gain.
    if(NOT COVEY_SANITIZE AND target MATCHES "^covey_(core|storage|ports|redis)")
      set_source_files_properties(
        ${PROJECT_BINARY_DIR}/CMakeFiles/${target}.dir/Unity/unity_hot${unit}_cxx.cxx
        PROPERTIES COMPILE_OPTIONS $<$<CXX_COMPILER_ID:GNU>:--param=inline-unit-growth=200>)
    endif()
  endforeach()
endfunction()

# covey_library(<name> <source>... LINKS <library>...): links only what the
# folder may include (tests/tidy/layers.sh checks the includes).
function(covey_library name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" LINKS)
  add_library(covey_${name} STATIC ${arg_UNPARSED_ARGUMENTS})
  add_library(covey::${name} ALIAS covey_${name})
  target_include_directories(covey_${name} PUBLIC $<BUILD_INTERFACE:${COVEY_INCLUDE}>)
  target_link_libraries(covey_${name} PUBLIC ${arg_LINKS}
                        PRIVATE $<BUILD_INTERFACE:covey_options>)
  covey_unity(covey_${name} ${arg_UNPARSED_ARGUMENTS})
  # With sanitizers CAF's templates cost the optimizer more than it saves.
  if(COVEY_SANITIZE AND NOT name MATCHES "^(core|storage)$")
    target_compile_options(covey_${name} PRIVATE -O0 ${light_checks})
  endif()
endfunction()

# covey_plantable_library(<name> <source>... LINKS <library>...): a library with bugs that tests
# can plant (core/base/planted.hpp). The sources that have such bugs are separate members of the
# archive. A test links covey_<name>_planted, whose objects take the place of these members.
function(covey_plantable_library name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" LINKS)
  set(plantable)
  foreach(source IN LISTS arg_UNPARSED_ARGUMENTS)
    if(EXISTS ${source})
      file(STRINGS ${source} calls REGEX "is_planted\\(" LIMIT_COUNT 1)
      if(NOT calls STREQUAL "")
        list(APPEND plantable ${source})
      endif()
    endif()
  endforeach()
  list(REMOVE_ITEM arg_UNPARSED_ARGUMENTS ${plantable})
  # Sanitized programs are only for tests, so their build compiles these sources once.
  set(members covey_${name}_without_bugs)
  if(COVEY_SANITIZE)
    set(members covey_${name}_with_bugs)
  endif()
  covey_library(${name} ${arg_UNPARSED_ARGUMENTS} $<TARGET_OBJECTS:${members}>
                LINKS ${arg_LINKS})
  foreach(objects covey_${name}_without_bugs covey_${name}_with_bugs)
    add_library(${objects} OBJECT EXCLUDE_FROM_ALL ${plantable})
    target_include_directories(${objects} PRIVATE ${COVEY_INCLUDE})
    target_link_libraries(${objects} PRIVATE ${arg_LINKS} covey_options)
    covey_unity(${objects} ${plantable})
    target_compile_options(${objects} PRIVATE $<TARGET_PROPERTY:covey_${name},COMPILE_OPTIONS>)
  endforeach()
  target_compile_definitions(covey_${name}_with_bugs PRIVATE COVEY_PLANTED_BUGS)
  add_library(covey_${name}_planted INTERFACE)
  add_dependencies(covey_${name}_planted covey_${name}_with_bugs)
  target_link_libraries(covey_${name}_planted
    INTERFACE $<TARGET_OBJECTS:covey_${name}_with_bugs> covey_${name})
endfunction()

# Checked on every build. Only this one source is recompiled for a new commit.
set(commit_source ${PROJECT_BINARY_DIR}/generated/commit.cpp)
add_custom_target(covey_commit
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=${commit_source} -P ${PROJECT_SOURCE_DIR}/core/commit.cmake
  BYPRODUCTS ${commit_source} COMMENT "Checking the commit" VERBATIM)
set_source_files_properties(${commit_source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

file(GLOB_RECURSE sources CONFIGURE_DEPENDS core/*.cpp)
list(FILTER sources EXCLUDE REGEX "/core/dynamodb/")
covey_plantable_library(core ${sources} ${commit_source}
                        LINKS Threads::Threads OpenSSL::Crypto absl::strings ${UNISTRING})
add_dependencies(covey_core covey_commit)
target_include_directories(covey_core SYSTEM PRIVATE ${XXHASH_INCLUDE_DIR})

if(NOT COVEY_CLIENT_ONLY)
  # A library of its own, so that clients do not need simdjson.
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS core/dynamodb/*.cpp)
  covey_library(dynamodb ${sources} LINKS covey_core ${SIMDJSON})

  file(GLOB_RECURSE sources CONFIGURE_DEPENDS storage/*.cpp)
  covey_library(storage ${sources} LINKS covey_core ${WIREDTIGER})
  target_link_options(covey_storage INTERFACE -Wl,--export-dynamic-symbol=covey_set_file_system)
  target_include_directories(covey_storage SYSTEM PRIVATE ${WIREDTIGER_INCLUDE_DIR})
endif()

if(NOT COVEY_FUZZ)
  set(generated)
  foreach(name client peer watch)
    set(stem ${PROJECT_BINARY_DIR}/generated/covey/messages/${name}.pb)
    add_custom_command(OUTPUT ${stem}.cc ${stem}.h
      COMMAND protobuf::protoc --proto_path=${COVEY_INCLUDE} --cpp_out=${PROJECT_BINARY_DIR}/generated
              covey/messages/${name}.proto
      DEPENDS messages/client.proto messages/peer.proto messages/watch.proto
      VERBATIM)
    list(APPEND generated ${stem}.cc ${stem}.h)
  endforeach()
  file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/generated)
  add_custom_target(covey_generated DEPENDS ${generated})
  add_dependencies(covey_generated covey_commit)
  set_source_files_properties(${generated} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  file(GLOB sources CONFIGURE_DEPENDS messages/*.cpp messages/ini/*.cpp messages/status/*.cpp)
  covey_library(messages ${sources} ${generated}
                LINKS covey_core protobuf::libprotobuf ${CAF_CORE} ${CAF_IO})
  target_include_directories(covey_messages SYSTEM PUBLIC
    $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/generated> $<BUILD_INTERFACE:${CAF_INCLUDE_DIR}>)

  file(GLOB sources CONFIGURE_DEPENDS messages/network/*.cpp)
  covey_library(network ${sources} LINKS covey_messages OpenSSL::SSL OpenSSL::Crypto)

  file(GLOB sources CONFIGURE_DEPENDS client/*.cpp client/connection/*.cpp client/feed/*.cpp
    client/router/*.cpp)
  covey_library(client ${sources} LINKS covey_messages covey_network)
endif()

if(NOT COVEY_FUZZ AND NOT COVEY_CLIENT_ONLY)
  file(GLOB sources CONFIGURE_DEPENDS actors/ports/*.cpp actors/node/clients/*.cpp)
  covey_library(ports ${sources} LINKS covey_messages)

  # The layers that every command passes come first, so that they share one unit.
  file(GLOB sources CONFIGURE_DEPENDS actors/redis/base/*.cpp actors/redis/services/*.cpp actors/redis/session/*.cpp)
  file(GLOB upper_layers CONFIGURE_DEPENDS actors/redis/*.cpp actors/redis/commands/*.cpp actors/redis/lua/*.cpp)
  list(APPEND sources ${upper_layers})
  covey_library(redis ${sources}
                LINKS covey_ports covey_network ${LUA_CJSON_ARCHIVE}
                      ${LUA_BITOP_ARCHIVE} ${LUA_ARCHIVE} ${CMAKE_DL_LIBS})
  target_link_options(covey_redis INTERFACE
    -Wl,--wrap=luaS_newlstr -Wl,--undefined=__wrap_luaS_newlstr)
  target_include_directories(covey_redis SYSTEM PRIVATE ${LUA_INCLUDE_DIR})

  file(GLOB sources CONFIGURE_DEPENDS actors/dynamodb/*.cpp)
  covey_library(dynamodb_port ${sources} LINKS covey_ports covey_dynamodb ZLIB::ZLIB)
  target_include_directories(covey_dynamodb_port SYSTEM PRIVATE ${BOOST_INCLUDE_DIR})
  set_source_files_properties(actors/dynamodb/http_reader.cpp
    PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

  file(GLOB_RECURSE sources CONFIGURE_DEPENDS actors/*.cpp)
  list(FILTER sources EXCLUDE REGEX "/actors/(dynamodb|node/clients|ports|redis(/[a-z]+)?)/[^/]*$")
  covey_plantable_library(actors ${sources}
                          LINKS covey_ports covey_storage spdlog::spdlog ${ZSTD})
  target_link_libraries(covey_actors_planted INTERFACE covey_core_planted)
  target_include_directories(covey_actors SYSTEM PRIVATE ${ZSTD_INCLUDE_DIR})

  file(GLOB_RECURSE sources CONFIGURE_DEPENDS runtime/*.cpp)
  list(REMOVE_ITEM sources ${PROJECT_SOURCE_DIR}/runtime/main.cpp)
  set(console_source ${PROJECT_BINARY_DIR}/generated/console_files.cpp)
  file(GLOB console_files CONFIGURE_DEPENDS runtime/http/console/*)
  add_custom_command(OUTPUT ${console_source}
    COMMAND ${CMAKE_COMMAND} -DOUTPUT=${console_source} -P ${PROJECT_SOURCE_DIR}/runtime/http/embed.cmake
    DEPENDS ${console_files} runtime/http/embed.cmake VERBATIM)
  # Ninja runs a generator only when no unit is ready. Unless an early library waits for this one,
  # the runtime's long units start last, and the other cores idle at the end.
  add_custom_target(covey_console_files DEPENDS ${console_source})
  add_dependencies(covey_messages covey_console_files)
  set_source_files_properties(${console_source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  covey_library(runtime ${sources} ${console_source}
                LINKS covey_actors covey_dynamodb_port covey_redis covey_network spdlog::spdlog)
  target_include_directories(covey_runtime SYSTEM PRIVATE ${BOOST_INCLUDE_DIR})
  if(NOT CMAKE_BUILD_TYPE STREQUAL Release AND NOT COVEY_SANITIZE)
    # Beast's headers are as much work as the rest of a batch.
    set_source_files_properties(runtime/http/http_server.cpp
      PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  endif()
  add_executable(coveyd runtime/main.cpp)
  target_link_libraries(coveyd PRIVATE covey_runtime covey_options)
  if(NOT COVEY_SANITIZE)
    # Its malloc takes the place of libc's (docs/internals/adr/0002).
    target_link_options(coveyd PRIVATE -Wl,--no-as-needed)
    target_link_libraries(coveyd PRIVATE ${MIMALLOC})
  endif()

  set(folders command archive backup common description dynamodb import migration trigger)
  list(TRANSFORM folders REPLACE ".+" "client/\\0/*.cpp")
  file(GLOB sources CONFIGURE_DEPENDS ${folders})
  list(REMOVE_ITEM sources ${PROJECT_SOURCE_DIR}/client/command/main.cpp)
  # The sources that use CLI11 come first, so that only one unit compiles its templates.
  set(parsers ${sources})
  list(FILTER parsers INCLUDE REGEX "/(option[^/]*|cluster_options|command_words)\\.cpp$")
  list(PREPEND sources ${parsers})
  list(REMOVE_DUPLICATES sources)
  covey_library(command ${sources}
                LINKS covey_client covey_dynamodb absl::time CLI11::CLI11 CURL::libcurl
                      nlohmann_json::nlohmann_json pugixml::pugixml ZLIB::ZLIB)
  add_executable(covey client/command/main.cpp)
  if(NOT COVEY_SANITIZE)
    target_link_options(covey PRIVATE -Wl,--no-as-needed)
    target_link_libraries(covey PRIVATE ${MIMALLOC})
  endif()
  target_link_libraries(covey PRIVATE covey_command covey_options)
endif()

if(PROJECT_IS_TOP_LEVEL AND NOT COVEY_CLIENT_ONLY)
  add_subdirectory(bench)
  if(NOT COVEY_FUZZ)
    add_subdirectory(examples)
  endif()
  include(CTest)
  if(BUILD_TESTING)
    add_subdirectory(tests)
  endif()
endif()
if(NOT COVEY_FUZZ)
  include(client/install.cmake)
endif()
