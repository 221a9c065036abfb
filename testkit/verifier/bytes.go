package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"math/bits"
)

// A refusal ends the check of one proof. `check` recovers from no other panic.
type refusal string

func require(holds bool, reason string) {
	if !holds {
		panic(refusal(reason))
	}
}

type reader struct{ rest []byte }

func (r *reader) take(size uint64) []byte {
	require(size <= uint64(len(r.rest)), "truncated")
	taken := r.rest[:size:size]
	r.rest = r.rest[size:]
	return taken
}

func (r *reader) uint(size uint64) uint64 {
	var padded [8]byte
	copy(padded[:], r.take(size))
	return binary.LittleEndian.Uint64(padded[:])
}

// sized reads a length of `size` bytes, and as many bytes as it says.
func (r *reader) sized(size uint64) []byte { return r.take(r.uint(size)) }
func (r *reader) path() []byte             { return r.take(32 * r.uint(2)) }
func (r *reader) end()                     { require(len(r.rest) == 0, "bytes after the end") }

func uintAt(data []byte, offset, size uint64) uint64 { return (&reader{data[offset:]}).uint(size) }
func le(value uint64, size int) []byte               { return binary.LittleEndian.AppendUint64(nil, value)[:size] }
func zeros(size int) []byte                          { return make([]byte, size) }
func same(a, b []byte, reason string)                { require(bytes.Equal(a, b), reason) }

func hash(parts ...[]byte) []byte {
	sum := sha256.Sum256(bytes.Join(parts, nil))
	return sum[:]
}

func bareRoot(node []byte, index, count uint64, path []byte) []byte {
	require(index < count && len(path) == 32*bits.Len64(count-1), "a path does not fit its tree")
	for ; len(path) > 0; path, index = path[32:], index/2 {
		if index%2 == 1 {
			node = hash(path[:32], node)
		} else {
			node = hash(node, path[:32])
		}
	}
	return node
}

func mix(root []byte, count uint64) []byte { return hash(root, le(count, 8), zeros(24)) }

func mixedRoot(leaf []byte, index, count uint64, path []byte) []byte {
	return mix(bareRoot(leaf, index, count, path), count)
}
