# A third party's plugin in C++23, with its packages. It needs newer libraries of GCC than the oldest hosts have.
cmake_minimum_required(VERSION 3.25)
project(modern VERSION 1.0 LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 23)
find_package(Conductor REQUIRED)
conductor_add_plugin(modern SOURCES modern.cpp)
conductor_add_package(modern)
