package main

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/consensys/gnark-crypto/ecc"
	groth16 "github.com/consensys/gnark/backend/groth16/bls12-381"
	cs "github.com/consensys/gnark/constraint/bls12-381"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/frontend/cs/r1cs"
)

// Proving takes about 2 MB of memory for each slot.
const maxSlots = 4096

var field = ecc.BLS12_381.ScalarField()

// provingKey is stored as a memory dump: checking its points would take longer than a proof.
type provingKey struct{ *groth16.ProvingKey }

func (k provingKey) WriteTo(out io.Writer) (int64, error) { return 0, k.WriteDump(out) }
func (k provingKey) ReadFrom(in io.Reader) (int64, error) { return 0, k.ReadDump(in) }

func compile(slots string) (*cs.R1CS, error) {
	count, err := strconv.Atoi(slots)
	if err != nil || count < 1 || count > maxSlots {
		return nil, fmt.Errorf("SLOTS must be a number from 1 to %d", maxSlots)
	}
	system, err := frontend.Compile(field, r1cs.NewBuilder, &Cycle{Payments: make([]Payment, count)})
	if err != nil {
		return nil, err
	}
	return system.(*cs.R1CS), nil
}

func slotsOf(system *cs.R1CS) int {
	const fieldsOfPayment = 4
	return system.GetNbSecretVariables() / fieldsOfPayment
}

func insecureSetup(folder, slots string) error {
	system, err := compile(slots)
	if err != nil {
		return err
	}
	proving, verifying := new(groth16.ProvingKey), new(groth16.VerifyingKey)
	if err := groth16.Setup(system, proving, verifying); err != nil {
		return err
	}
	return saveKeys(folder, system, proving, verifying)
}

// saveKeys writes verifying.key last, in the layout of protocol/netting/groth16.ts.
func saveKeys(folder string, system *cs.R1CS, proving *groth16.ProvingKey, verifying *groth16.VerifyingKey) error {
	g1, g2 := verifying.G1, verifying.G2
	alpha, beta, gamma, delta := g1.Alpha.Bytes(), g2.Beta.Bytes(), g2.Gamma.Bytes(), g2.Delta.Bytes()
	key := slices.Concat(alpha[:], beta[:], gamma[:], delta[:])
	for _, point := range g1.K {
		base := point.Bytes()
		key = append(key, base[:]...)
	}
	if earlier, err := os.ReadFile(folder + "/verifying.key"); err == nil && !bytes.Equal(earlier, key) {
		return fmt.Errorf("%s has other keys already", folder)
	}
	if err := errors.Join(
		os.MkdirAll(folder, 0o755),
		save(folder+"/slots", strings.NewReader(strconv.Itoa(slotsOf(system)))),
		save(folder+"/circuit", system),
		save(folder+"/proving.key", provingKey{proving}),
	); err != nil {
		return err
	}
	fmt.Printf("%x  verifying.key\n", sha256.Sum256(key))
	return save(folder+"/verifying.key", bytes.NewReader(key))
}
