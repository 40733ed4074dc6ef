cmake_minimum_required(VERSION 4.4)
project(cost LANGUAGES CXX)

find_package(Protobuf REQUIRED)
find_package(gRPC CONFIG REQUIRED)
add_subdirectory(../.. concordkv)

# The library has the messages. The comparison also needs gRPC's stubs.
set(protos "${CMAKE_CURRENT_SOURCE_DIR}/../../../../proto/src/main/protobuf")
add_custom_command(
  OUTPUT etcd/rpc.grpc.pb.cc etcd/rpc.grpc.pb.h
  COMMAND protobuf::protoc --grpc_out=. "--plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin>"
          -I "${protos}" "${protos}/etcd/rpc.proto"
  VERBATIM)

add_executable(cost cost.cpp etcd/rpc.grpc.pb.cc)
target_include_directories(cost PRIVATE "${CMAKE_CURRENT_BINARY_DIR}" "${CMAKE_CURRENT_BINARY_DIR}/concordkv/proto")
target_link_libraries(cost PRIVATE concordkv::concordkv gRPC::grpc++ protobuf::libprotobuf)
