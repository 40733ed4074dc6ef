# Builds the first program of the README as a project of a user does. With REPOSITORY, it takes the client from
# that Git repository; otherwise, from an installed package.
cmake_minimum_required(VERSION 4.4)
project(readme LANGUAGES CXX)

if(REPOSITORY)
  include(FetchContent)
  FetchContent_Declare(concordkv GIT_REPOSITORY "${REPOSITORY}" GIT_TAG "${COMMIT}" SOURCE_SUBDIR clients/cpp)
  FetchContent_MakeAvailable(concordkv)
else()
  find_package(concordkv 0.1 REQUIRED)
endif()

include(../../cmake/readme.cmake)
write_readme_example(1 "${CMAKE_CURRENT_BINARY_DIR}/readme.cpp")

add_executable(readme "${CMAKE_CURRENT_BINARY_DIR}/readme.cpp")
target_link_libraries(readme PRIVATE concordkv::concordkv)
