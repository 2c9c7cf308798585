package main

import (
	"fmt"
	"runtime/debug"
	"strconv"

	"google.golang.org/grpc/experimental"
	"google.golang.org/grpc/mem"
)

const (
	// memoryLimitVariable holds the container's memory limit in bytes, from the downward API.
	memoryLimitVariable = "AETHER_MEMORY_LIMIT"
	// runtimePercent is the Go runtime's share of that limit. The rest is for code and kernel memory.
	runtimePercent = 90
)

// limitMemory derives the runtime's soft memory limit from the container's. GOMEMLIMIT takes precedence.
func limitMemory(getenv func(string) string) error {
	text := getenv(memoryLimitVariable)
	if text == "" || getenv("GOMEMLIMIT") != "" {
		return nil
	}
	limit, err := strconv.ParseInt(text, 10, 64)
	if err != nil || limit < 0 {
		return fmt.Errorf("%s: %q is not a number of bytes", memoryLimitVariable, text)
	}
	if limit > 0 {
		debug.SetMemoryLimit(limit / 100 * runtimePercent)
	}
	return nil
}

// tuneBuffers adds sizes to gRPC's buffer pool, and must run before gRPC is used. The default pool has
// no size between 32 KiB and 1 MiB, so a small snapshot would take 1 MiB for each proxy that receives it.
func tuneBuffers() {
	experimental.SetDefaultBufferPool(mem.NewTieredBufferPool(256, 4<<10, 16<<10, 32<<10, 64<<10, 128<<10, 256<<10, 512<<10, 1<<20))
}
