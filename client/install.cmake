# What other projects find with find_package(covey): the client library, and the
# programs.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set(libraries core messages network client)
if(NOT COVEY_CLIENT_ONLY)
  list(APPEND libraries command)
  install(TARGETS coveyd covey RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
  install(FILES configs/annotated.conf DESTINATION ${CMAKE_INSTALL_DATADIR}/covey)
endif()
if(TARGET covey_bench)
  # Built by `make bench` and `make test` only.
  install(TARGETS covey_bench RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} OPTIONAL)
endif()

set(headers ${CMAKE_INSTALL_INCLUDEDIR}/covey)
set(released ${CMAKE_INSTALL_LIBDIR}/covey/include-0.1)
foreach(name IN LISTS libraries)
  set_target_properties(covey_${name} PROPERTIES EXPORT_NAME ${name})
  install(TARGETS covey_${name} EXPORT covey ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR})
endforeach()
target_include_directories(covey_core INTERFACE
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}> $<INSTALL_INTERFACE:${released}>)
install(DIRECTORY client/api/ DESTINATION ${headers} FILES_MATCHING PATTERN "*.hpp")
install(DIRECTORY core messages client DESTINATION ${headers}
        FILES_MATCHING PATTERN "*.hpp" PATTERN client/api EXCLUDE)
install(DIRECTORY ${PROJECT_BINARY_DIR}/generated/covey/messages DESTINATION ${headers}
        FILES_MATCHING PATTERN "*.pb.h")

# Programs written for 0.1.0 include "client/client.hpp", "core/epoch.hpp" and so
# on, without the folders of today, and may use whatever was installed then.
set(forwarding ${PROJECT_BINARY_DIR}/forwarding)
file(REMOVE_RECURSE ${forwarding})
file(GLOB_RECURSE paths RELATIVE ${COVEY_INCLUDE} FOLLOW_SYMLINKS CONFIGURE_DEPENDS
     ${COVEY_INCLUDE}/covey/core/*.hpp ${COVEY_INCLUDE}/covey/client/*.hpp
     ${COVEY_INCLUDE}/covey/messages/*.hpp)
foreach(path IN LISTS paths ITEMS covey/messages/client.pb.h covey/messages/peer.pb.h covey/messages/watch.pb.h)
  string(REGEX REPLACE "^covey/(core|client)/.*/" "\\1/" old ${path})
  string(REGEX REPLACE "^covey/" "" old ${old})
  string(REPLACE "covey/client/api/" "covey/" path ${path})
  file(WRITE ${forwarding}/${old} "#include <${path}>\n")
endforeach()
foreach(renamed
    client/back_off:client/connection/retry_pause client/cluster_view:client/router/routing_table
    client/dialer:client/connection/lasting_dialer client/node_watch:client/node_events
    core/watch:core/membership/failure_detector core/watchers:core/membership/watch_circle)
  string(REPLACE ":" ";" renamed ${renamed})
  list(POP_FRONT renamed old new)
  file(WRITE ${forwarding}/${old}.hpp "#include <covey/${new}.hpp>\n")
endforeach()
file(APPEND ${forwarding}/client/client.hpp "#include <covey/core/ring/epoch.hpp>\n")
file(APPEND ${forwarding}/client/report.hpp "#include <covey/messages/errors.hpp>\n")
install(DIRECTORY ${forwarding}/ DESTINATION ${released})
# Earlier releases installed core/redis as core/commands.
foreach(name arguments collection collection_command combination command_list glob
    replace_command reply resp_parser script_cache value_command)
  install(FILES ${forwarding}/core/${name}.hpp DESTINATION ${headers}/core/commands)
endforeach()
# Headers that have moved within core since 0.3.
foreach(moved
    redis/reply:types redis/value_state:types redis/collection:types redis/collection_access:types
    types/row_commands:redis/rows types/dump_commands:redis/rows types/multi_pop:redis/rows
    types/linearizable_commands:redis/rows types/geo/commands:redis/rows/geo
    types/geo/geohash:redis/rows/geo types/sorted_sets/commands:redis/rows/sorted_sets
    types/sorted_sets/intervals:redis/rows/sorted_sets
    types/streams/stream_commands:redis/rows/streams mergeable/merge_commands:redis)
  string(REPLACE ":" ";" moved ${moved})
  list(POP_FRONT moved old folder)
  get_filename_component(name ${old} NAME)
  file(WRITE ${PROJECT_BINARY_DIR}/moved/${old}.hpp "#include <covey/core/${folder}/${name}.hpp>\n")
endforeach()
install(DIRECTORY ${PROJECT_BINARY_DIR}/moved/ DESTINATION ${headers}/core)
if(TARGET covey_command)
  target_link_libraries(covey_client INTERFACE $<INSTALL_INTERFACE:covey::command>)
endif()

set(package ${CMAKE_INSTALL_LIBDIR}/cmake/covey)
install(EXPORT covey NAMESPACE covey:: DESTINATION ${package})
file(WRITE ${PROJECT_BINARY_DIR}/coveyConfig.cmake [[
include(CMakeFindDependencyMacro)
find_dependency(Threads)
find_dependency(Protobuf)
find_dependency(OpenSSL)
find_dependency(ZLIB)
include(${CMAKE_CURRENT_LIST_DIR}/covey.cmake)
]])
# Programs that ask for 0.1 must still find it.
write_basic_package_version_file(${PROJECT_BINARY_DIR}/coveyConfigVersion.cmake
                                 COMPATIBILITY SameMajorVersion)
install(FILES ${PROJECT_BINARY_DIR}/coveyConfig.cmake
              ${PROJECT_BINARY_DIR}/coveyConfigVersion.cmake DESTINATION ${package})
