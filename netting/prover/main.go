// The prover of netting cycles, and the ceremony that creates its keys.
package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/consensys/gnark/logger"
)

const usage = `Usage: netting-prover COMMAND

  prove KEYS                      reads a cycle as JSON and writes its proof, 192 bytes
  insecure-setup KEYS SLOTS       creates keys alone, for development: their creator can forge proofs

The ceremony has two phases. In each, every party contributes in turn, and then one closes it.

  begin TRANSCRIPT SLOTS          creates the folder, for cycles of up to SLOTS payments
  contribute TRANSCRIPT           adds a secret that is never stored, and prints a hash to publish
  close TRANSCRIPT BEACON         ends the phase with a public random value from after its last contribution
  verify TRANSCRIPT KEYS          verifies both phases, lists their hashes and writes the keys

Exit codes: 0 done, 1 failed, 2 wrong arguments, 3 the cycle breaks a rule of the circuit.`

func main() {
	logger.Disable()
	args := os.Args[1:]
	is := func(command string, operands int) bool { return len(args) == 1+operands && args[0] == command }
	var err error
	switch {
	case is("prove", 1):
		err = prove(args[1])
	case is("insecure-setup", 2):
		err = insecureSetup(args[1], args[2])
	case is("begin", 2):
		err = transcript(args[1]).begin(args[2])
	case is("contribute", 1):
		err = transcript(args[1]).contribute()
	case is("close", 2):
		err = transcript(args[1]).close(args[2])
	case is("verify", 2):
		err = transcript(args[1]).verify(args[2])
	case is("--help", 0):
		fmt.Println(usage)
	default:
		fmt.Fprintln(os.Stderr, usage)
		os.Exit(2)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		if errors.Is(err, errUnsatisfied) {
			os.Exit(3)
		}
		os.Exit(1)
	}
}
