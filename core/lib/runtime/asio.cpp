// Compiles the non-template parts of Asio once. Other units see only their declarations.
#include <boost/asio/impl/src.hpp>
