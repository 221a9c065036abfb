package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/consensys/gnark-crypto/ecc"
	groth16 "github.com/consensys/gnark/backend/groth16/bls12-381"
	"github.com/consensys/gnark/backend/groth16/bls12-381/mpcsetup"
	cs "github.com/consensys/gnark/constraint/bls12-381"
)

// transcript is a ceremony's folder, all of it public: slots, phaseP.N for each contribution, and phaseP.beacon.
// The keys are sound if one contributor to each phase kept no secret (Bowe, Gabizon and Miers, ePrint 2017/1050).
type transcript string

type contribution interface {
	Contribute()
	io.WriterTo
	io.ReaderFrom
}

const minBeaconLength = 32

func (t transcript) file(phase int, part any) string {
	return fmt.Sprintf("%s/phase%d.%v", t, phase, part)
}

func (t transcript) count(phase int) (contributions int) {
	for exists(t.file(phase, contributions+1)) {
		contributions++
	}
	return contributions
}

func (t transcript) openPhase() (int, error) {
	for phase := 1; phase <= 2; phase++ {
		if !exists(t.file(phase, "beacon")) {
			return phase, nil
		}
	}
	return 0, errors.New("both phases are closed: run verify")
}

// circuit is compiled anew, so that no party has to trust another's copy.
func (t transcript) circuit() (*cs.R1CS, error) {
	slots, err := os.ReadFile(string(t) + "/slots")
	if err != nil {
		return nil, fmt.Errorf("%s is not a transcript: %w", t, err)
	}
	return compile(string(slots))
}

func domainSize(system *cs.R1CS) uint64 { return ecc.NextPowerOfTwo(uint64(system.GetNbConstraints())) }

func (t transcript) begin(slots string) error {
	if _, err := compile(slots); err != nil {
		return err
	}
	if err := os.Mkdir(string(t), 0o755); err != nil {
		return err
	}
	return save(string(t)+"/slots", strings.NewReader(slots))
}

func (t transcript) contribute() error {
	phase, err := t.openPhase()
	if err != nil {
		return err
	}
	state, err := t.latest(phase)
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "contributing to phase %d\n", phase)
	state.Contribute()
	number := t.count(phase) + 1
	if err := save(t.file(phase, number), state); err != nil {
		return err
	}
	return printHash(phase, number, state)
}

// latest returns the phase's last contribution, or its initial state.
func (t transcript) latest(phase int) (contribution, error) {
	if count := t.count(phase); count > 0 {
		state := []contribution{new(mpcsetup.Phase1), new(mpcsetup.Phase2)}[phase-1]
		return state, load(t.file(phase, count), state)
	}
	system, err := t.circuit()
	if err != nil {
		return nil, err
	}
	if phase == 1 {
		return mpcsetup.NewPhase1(domainSize(system)), nil
	}
	powers, err := t.verifyPhase1(system)
	if err != nil {
		return nil, err
	}
	state := new(mpcsetup.Phase2)
	state.Initialize(system, &powers)
	return state, nil
}

func (t transcript) close(beacon string) error {
	phase, err := t.openPhase()
	switch {
	case err != nil:
		return err
	case t.count(phase) == 0:
		return fmt.Errorf("phase %d has no contribution", phase)
	case len(beacon) < minBeaconLength:
		return fmt.Errorf("BEACON needs at least %d characters", minBeaconLength)
	}
	return save(t.file(phase, "beacon"), strings.NewReader(beacon))
}

func (t transcript) verifyPhase1(system *cs.R1CS) (powers mpcsetup.SrsCommons, err error) {
	contributions, beacon, err := readPhase[mpcsetup.Phase1](t, 1)
	if err != nil {
		return powers, err
	}
	if powers, err = mpcsetup.VerifyPhase1(domainSize(system), beacon, contributions...); err != nil {
		return powers, fmt.Errorf("phase 1 is invalid: %w", err)
	}
	return powers, nil
}

func (t transcript) verify(keys string) error {
	system, err := t.circuit()
	if err != nil {
		return err
	}
	if phase, err := t.openPhase(); err == nil {
		return fmt.Errorf("phase %d is not closed", phase)
	}
	powers, err := t.verifyPhase1(system)
	if err != nil {
		return err
	}
	contributions, beacon, err := readPhase[mpcsetup.Phase2](t, 2)
	if err != nil {
		return err
	}
	proving, verifying, err := mpcsetup.VerifyPhase2(system, &powers, beacon, contributions...)
	if err != nil {
		return fmt.Errorf("phase 2 is invalid: %w", err)
	}
	return saveKeys(keys, system, proving.(*groth16.ProvingKey), verifying.(*groth16.VerifyingKey))
}

// readPhase loads a closed phase, and lists it so that each party can find its own hash.
func readPhase[T any, Phase interface {
	*T
	contribution
}](t transcript, phase int) (contributions []Phase, beacon []byte, err error) {
	fmt.Fprintf(os.Stderr, "verifying phase %d\n", phase)
	if t.count(phase) == 0 {
		return nil, nil, fmt.Errorf("phase %d has no contribution", phase)
	}
	for index := range t.count(phase) {
		state := Phase(new(T))
		if err := load(t.file(phase, index+1), state); err != nil {
			return nil, nil, err
		}
		if err := printHash(phase, index+1, state); err != nil {
			return nil, nil, err
		}
		contributions = append(contributions, state)
	}
	beacon, err = os.ReadFile(t.file(phase, "beacon"))
	fmt.Printf("%q  phase%d.beacon\n", beacon, phase)
	return contributions, beacon, err
}

func printHash(phase, number int, state contribution) error {
	hash := sha256.New()
	_, err := state.WriteTo(hash)
	fmt.Printf("%x  phase%d.%d\n", hash.Sum(nil), phase, number)
	return err
}
