find_package(GTest REQUIRED)
include(GoogleTest)

include(../cmake/readme.cmake)
set(number 1)
foreach(name ttl transaction add options order lock_and_watch guard guarded_transaction copy keyspaces sharded cursor)
  math(EXPR number "${number} + 1")
  write_readme_example(${number} "${CMAKE_CURRENT_BINARY_DIR}/readme_${name}.inc")
endforeach()

add_executable(concordkv_tests
  buckets_test.cpp
  cluster.cpp
  coordination_test.cpp
  failure_test.cpp
  hot_keys_test.cpp
  keyspace_test.cpp
  kv_test.cpp
  local_copy_test.cpp
  options_test.cpp
  readme_test.cpp
  resends_test.cpp
  standby_test.cpp
  steps_test.cpp
  streams_test.cpp
  tables_test.cpp)
target_include_directories(concordkv_tests PRIVATE ../src)
target_include_directories(concordkv_tests SYSTEM PRIVATE "${proto_out}" "${CMAKE_CURRENT_BINARY_DIR}")
target_compile_definitions(concordkv_tests PRIVATE
  CONCORDKV_BUCKET_VECTORS="${PROJECT_SOURCE_DIR}/../contract/buckets.tsv"
  CONCORDKV_CONTRACT="${PROJECT_SOURCE_DIR}/../contract"
  CONCORDKV_TURN_SCENARIOS="${PROJECT_SOURCE_DIR}/../contract/turns.tsv")
target_link_libraries(concordkv_tests PRIVATE concordkv::concordkv gRPC::grpc++ protobuf::libprotobuf GTest::gtest_main)

add_executable(concordkv_driver driver.cpp)
target_compile_definitions(concordkv_driver PRIVATE CONCORDKV_HEADERS="${PROJECT_SOURCE_DIR}/include/concordkv")
target_link_libraries(concordkv_driver PRIVATE concordkv::concordkv)

add_executable(concordkv_released EXCLUDE_FROM_ALL released.cpp)
target_compile_features(concordkv_released PRIVATE cxx_std_23)
