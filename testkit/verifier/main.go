// Verifies settlement proofs. It shares no code with the rest of the repository, and follows only
// docs/reference/formats.md and docs/internals/state-root.md: change those pages first, then this program.
//
// It prints one line of JSON for each proof, with "payment" or "refused".
// Exit codes: 0 all are valid, 1 a proof was refused, 2 wrong usage or an unreadable file.
package main

import (
	"encoding/hex"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"time"
)

type verdict struct {
	Payment *payment `json:"payment,omitempty"`
	Refused refusal  `json:"refused,omitempty"`
}

func check(proof []byte, trusted anchor, now time.Time) (result verdict) {
	defer func() {
		switch reason := recover().(type) {
		case nil:
		case refusal:
			result.Refused = reason
		default:
			panic(reason)
		}
	}()
	paid := verify(proof, trusted, now)
	return verdict{Payment: &paid}
}

func exitOn(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
}

func read(file string) []byte {
	data, err := os.ReadFile(file)
	exitOn(err)
	return data
}

func genesisAnchor(document []byte) anchor {
	var genesis struct {
		set
		Time int64
	}
	exitOn(json.Unmarshal(document, &genesis))
	return anchor{hex.EncodeToString(hash(document)), time.UnixMilli(genesis.Time), genesis.set}
}

func main() {
	anchorFile := flag.String("anchor", "", "trust anchor `file`")
	genesisFile := flag.String("genesis", "", "genesis `file`, instead of an anchor")
	now := flag.Int64("now", time.Now().UnixMilli(), "the current time, in `ms` since the Unix epoch")
	flag.Parse()
	if (*anchorFile == "") == (*genesisFile == "") || flag.NArg() == 0 {
		exitOn(fmt.Errorf("usage: verifier (-anchor FILE | -genesis FILE) [-now MS] PROOF..."))
	}
	var trusted anchor
	if *genesisFile != "" {
		trusted = genesisAnchor(read(*genesisFile))
	} else {
		exitOn(json.Unmarshal(read(*anchorFile), &trusted))
	}
	code := 0
	for _, file := range flag.Args() {
		result := check(read(file), trusted, time.UnixMilli(*now))
		exitOn(json.NewEncoder(os.Stdout).Encode(result))
		if result.Payment == nil {
			code = 1
		}
	}
	os.Exit(code)
}
