cmake_minimum_required(VERSION 4.4)
project(concordkv VERSION 1.2.1 LANGUAGES CXX)

# There are no modules, and the scan would preprocess each file twice.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

option(CONCORDKV_TESTS "build the tests" ${PROJECT_IS_TOP_LEVEL})
option(CONCORDKV_INSTALL "install the library with its headers" ${PROJECT_IS_TOP_LEVEL})
set(CONCORDKV_SANITIZE "" CACHE STRING "sanitizers of the compiler, for example address,undefined")

find_package(OpenSSL REQUIRED COMPONENTS Crypto)
find_package(Protobuf REQUIRED)
find_package(gRPC CONFIG REQUIRED)

if(PROJECT_IS_TOP_LEVEL)
  # The Abseil of Debian 12 includes <ciso646>, which has a #warning since C++20.
  add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror -Wno-cpp)
endif()
if(CONCORDKV_SANITIZE)
  add_compile_options(-fsanitize=${CONCORDKV_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${CONCORDKV_SANITIZE})
endif()

# The messages come from the files that the servers use. The lite runtime compiles faster, and does not
# collide with another copy of the etcd messages in the same program.
set(proto_dir "${CMAKE_CURRENT_SOURCE_DIR}/../../proto/src/main/protobuf")
set(proto_out "${CMAKE_CURRENT_BINARY_DIR}/proto")
set(proto_sources "")
foreach(name etcd/kv etcd/auth etcd/rpc grpc/health concord/keyspaces concord/store)
  add_custom_command(
    OUTPUT "${proto_out}/${name}.pb.cc" "${proto_out}/${name}.pb.h"
    COMMAND ${CMAKE_COMMAND} -E make_directory "${proto_out}"
    COMMAND protobuf::protoc "--cpp_out=lite:${proto_out}" -I "${proto_dir}" "${proto_dir}/${name}.proto"
    DEPENDS "${proto_dir}/${name}.proto"
    VERBATIM)
  list(APPEND proto_sources "${proto_out}/${name}.pb.cc" "${proto_out}/${name}.pb.h")
endforeach()

set_source_files_properties(${proto_sources} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

add_library(concordkv
  src/addition.cpp
  src/buckets.cpp
  src/call_route.cpp
  src/candidacy.cpp
  src/channels.cpp
  src/client.cpp
  src/coordination.cpp
  src/copy_state.cpp
  src/core.cpp
  src/create_keyspace.cpp
  src/endpoint.cpp
  src/error_name.cpp
  src/failure.cpp
  src/hot_keys.cpp
  src/idle_watches.cpp
  src/key_slots.cpp
  src/key_value.cpp
  src/lease_state.cpp
  src/login.cpp
  src/many.cpp
  src/member_list.cpp
  src/member_search.cpp
  src/messages.cpp
  src/pages.cpp
  src/proxy.cpp
  src/renewal_stream.cpp
  src/resends.cpp
  src/revocations.cpp
  src/shard_routes.cpp
  src/shared_watches.cpp
  src/snapshot_cursor.cpp
  src/store_run.cpp
  src/tls_files.cpp
  src/transaction.cpp
  src/transport.cpp
  src/watch_cursor.cpp
  src/watch_state.cpp
  ${proto_sources})
add_library(concordkv::concordkv ALIAS concordkv)
target_compile_features(concordkv PUBLIC cxx_std_23)
set_target_properties(concordkv PROPERTIES CXX_EXTENSIONS OFF POSITION_INDEPENDENT_CODE ON)
target_include_directories(concordkv
  PUBLIC
    "$<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>"
    "$<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>"
  PRIVATE src)
# Warnings in generated code are nobody's business.
target_include_directories(concordkv SYSTEM PRIVATE "${proto_out}")
target_link_libraries(concordkv PRIVATE gRPC::grpc++ OpenSSL::Crypto protobuf::libprotobuf)


if(CONCORDKV_INSTALL)
  set(package_dir "${CMAKE_INSTALL_LIBDIR}/cmake/concordkv")
  install(TARGETS concordkv EXPORT concordkv)
  install(DIRECTORY include/concordkv DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}")
  install(EXPORT concordkv NAMESPACE concordkv:: DESTINATION "${package_dir}" FILE concordkvTargets.cmake)
  write_basic_package_version_file("${CMAKE_CURRENT_BINARY_DIR}/concordkvConfigVersion.cmake"
                                   COMPATIBILITY AnyNewerVersion)
  install(FILES cmake/concordkvConfig.cmake "${CMAKE_CURRENT_BINARY_DIR}/concordkvConfigVersion.cmake"
          DESTINATION "${package_dir}")
endif()

if(CONCORDKV_TESTS)
  # The linter needs the generated headers, but no compiled code.
  add_custom_target(concordkv_messages DEPENDS ${proto_sources})
  enable_testing()
  add_subdirectory(tests)
endif()
