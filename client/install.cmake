# What other projects find with find_package(covey): the client library, and the
# programs.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set(libraries core messages network client)
if(NOT COVEY_CLIENT_ONLY)
  list(APPEND libraries command)
  install(TARGETS coveyd covey RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
  install(FILES configs/annotated.conf configs/cluster.conf configs/haproxy.cfg
                configs/monitoring/alerts.yml configs/monitoring/grafana.json
          DESTINATION ${CMAKE_INSTALL_DATADIR}/covey)
endif()
if(TARGET covey_bench)
  # Built by `make bench` and `make test-all` only.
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

# Each released include path that is not a current header gets a file that includes its successors.
# The paths of 0.1.0 do not begin with covey/, so they are kept out of the shared include folder.
set(forwarding ${PROJECT_BINARY_DIR}/forwarding)
set(table ${PROJECT_SOURCE_DIR}/client/released_headers.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${table})
file(STRINGS ${table} rows REGEX "^covey/")
file(REMOVE_RECURSE ${forwarding})
list(TRANSFORM api REPLACE "^client/api/" "covey/" OUTPUT_VARIABLE wanted)
foreach(row IN LISTS rows)
  string(REPLACE " " ";" paths ${row})
  list(POP_FRONT paths current)
  if(NOT current MATCHES "\\.pb\\.h$" AND NOT EXISTS ${COVEY_INCLUDE}/${current})
    message(FATAL_ERROR "${current} is gone; name its successor in ${table}")
  endif()
  list(APPEND wanted ${current})
  foreach(path IN LISTS paths)
    if(NOT path MATCHES "^covey/")
      file(APPEND ${forwarding}/0.1/${path} "#include <${current}>\n")
    elseif(NOT path MATCHES "\\.pb\\.h$" AND NOT EXISTS ${COVEY_INCLUDE}/${path})
      file(APPEND ${forwarding}/moved/${path} "#include <${current}>\n")
    endif()
  endforeach()
endforeach()
if(used_by_another)
  target_include_directories(covey_core INTERFACE $<BUILD_INTERFACE:${forwarding}/moved>)
endif()
install(DIRECTORY ${forwarding}/0.1/ DESTINATION ${released} COMPONENT headers)
install(DIRECTORY ${forwarding}/moved/covey/ DESTINATION ${headers} COMPONENT headers)
install(DIRECTORY ${PROJECT_BINARY_DIR}/generated/covey/messages DESTINATION ${headers}
        COMPONENT headers FILES_MATCHING PATTERN "*.pb.h")
install(CODE "set(wanted \"${wanted}\")
  set(from \"${COVEY_INCLUDE}\")
  set(to \"${CMAKE_INSTALL_INCLUDEDIR}\")
  include(\"${PROJECT_SOURCE_DIR}/client/install_headers.cmake\")" COMPONENT headers)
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
