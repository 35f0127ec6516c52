// Deliberately empty. Every unit includes this file first, and g++ reads precompiled.hpp.gch instead if the target's search path
// has one that fits its options. So no source depends on the precompiled header.
