# With REPOSITORY and COMMIT, the client comes from that Git repository; otherwise, from an installed package.
cmake_minimum_required(VERSION 4.4)
project(counter LANGUAGES CXX)

if(REPOSITORY)
  include(FetchContent)
  FetchContent_Declare(concordkv GIT_REPOSITORY "${REPOSITORY}" GIT_TAG "${COMMIT}" SOURCE_SUBDIR clients/cpp)
  FetchContent_MakeAvailable(concordkv)
else()
  find_package(concordkv REQUIRED)
endif()

add_executable(counter counter.cpp)
target_link_libraries(counter PRIVATE concordkv::concordkv)
