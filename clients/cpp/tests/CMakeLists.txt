find_package(GTest REQUIRED)
include(GoogleTest)

include(../cmake/readme.cmake)
write_readme_example(2 "${CMAKE_CURRENT_BINARY_DIR}/readme_transaction.inc")
write_readme_example(3 "${CMAKE_CURRENT_BINARY_DIR}/readme_lock_and_watch.inc")
write_readme_example(4 "${CMAKE_CURRENT_BINARY_DIR}/readme_keyspaces.inc")

add_executable(concordkv_tests
  cluster.cpp
  coordination_test.cpp
  failure_test.cpp
  keyspace_test.cpp
  kv_test.cpp
  options_test.cpp
  readme_test.cpp
  standby_test.cpp)
target_include_directories(concordkv_tests PRIVATE ../src)
target_include_directories(concordkv_tests SYSTEM PRIVATE "${proto_out}" "${CMAKE_CURRENT_BINARY_DIR}")
target_link_libraries(concordkv_tests PRIVATE concordkv::concordkv protobuf::libprotobuf GTest::gtest_main)
