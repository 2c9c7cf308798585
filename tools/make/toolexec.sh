#!/bin/sh
# Runs the compiler or the linker with less garbage collection. Unlike a variable of make, this does not reach the
# programs under test. Unlike a compiler flag, it leaves the build cache valid for a plain go command.
GOGC=1600 GOMEMLIMIT=1500MiB exec "$@"
