package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	groth16 "github.com/consensys/gnark/backend/groth16/bls12-381"
	cs "github.com/consensys/gnark/constraint/bls12-381"
	"github.com/consensys/gnark/frontend"
)

// These replace the libraries' messages, which quote amounts.
var (
	errUnsatisfied = errors.New("the payments do not satisfy the circuit")
	errMalformed   = errors.New("standard input is not a cycle in JSON")
)

func prove(folder string) error {
	var cycle Cycle
	if json.NewDecoder(os.Stdin).Decode(&cycle) != nil {
		return errMalformed
	}
	system, key := new(cs.R1CS), new(groth16.ProvingKey)
	if err := errors.Join(load(folder+"/circuit", system), load(folder+"/proving.key", provingKey{key})); err != nil {
		return err
	}
	if len(cycle.Payments) > slotsOf(system) {
		return fmt.Errorf("these keys prove at most %d payments", slotsOf(system))
	}
	for len(cycle.Payments) < slotsOf(system) {
		cycle.Payments = append(cycle.Payments, Payment{0, 0, 0, 0})
	}
	for bank, position := range cycle.Positions {
		if position.From == nil {
			cycle.Positions[bank] = Position{0, 0, 0, 0, 0}
		}
	}
	witness, err := frontend.NewWitness(&cycle, field)
	if err != nil {
		return errMalformed
	}
	proof, err := groth16.Prove(system, key, witness)
	if _, unsatisfied := errors.AsType[*cs.UnsatisfiedConstraintError](err); unsatisfied {
		return errUnsatisfied
	}
	if err != nil {
		return err
	}
	a, b, c := proof.Ar.Bytes(), proof.Bs.Bytes(), proof.Krs.Bytes()
	_, err = os.Stdout.Write(slices.Concat(a[:], b[:], c[:]))
	return err
}
