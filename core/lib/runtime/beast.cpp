// Compiles the non-template parts of Beast once. Other units see only their declarations.
#include <boost/beast/src.hpp>
