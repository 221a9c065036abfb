package main

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"time"

	bls "github.com/cloudflare/circl/ecc/bls12381"
)

const (
	trustingPeriod = 14 * 24 * time.Hour
	clockDrift     = 5 * time.Minute
	domain         = "validator-swarm/v1/"
	ciphersuite    = "BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_"
)

type member struct {
	Power                                      uint64
	Region, BlsKey, PeerKey, ProofOfPossession string
}

type set struct {
	Epoch           uint64
	FaultModel      string
	RequiredRegions map[string]uint64
	Members         []member
	Possession      []string
}

type anchor struct {
	ChainID string
	Time    time.Time
	Set     set
}

type handover struct {
	set                             set
	header, vote, bitmap, signature []byte
}

func unhex(text string) []byte {
	data, err := hex.DecodeString(text)
	require(err == nil, "not hexadecimal")
	return data
}

func powerOf(members []member) (power uint64) {
	for _, each := range members {
		power += each.Power
	}
	return power
}

func (s set) faulty() uint64 {
	if s.FaultModel == "Crash" {
		return (powerOf(s.Members) - 1) / 2
	}
	return (powerOf(s.Members) - 1) / 3
}

func (s set) find(signer member) (member, bool) {
	for _, each := range s.Members {
		if each.BlsKey == signer.BlsKey && each.PeerKey == signer.PeerKey {
			return each, true
		}
	}
	return member{}, false
}

// vouchesFor reports whether at least one correct member of s is among the signers.
func (s set) vouchesFor(signers []member) bool {
	var power uint64
	for _, signer := range signers {
		known, _ := s.find(signer)
		power += known.Power
	}
	return power > s.faulty() || (s.FaultModel == "Crash" && power > 0)
}

func readHandover(r *reader) (h handover) {
	document, path := r.sized(4), r.take(96)
	h.header = r.take(392)
	require(string(h.header[:4]) == "VSH1" && uintAt(h.header, 4, 2) == 1, "not a header of version 1")
	same(h.header[376:], zeros(16), "a reserved field is not zero")
	h.requireComponent(4, hash(document), path)
	require(json.Unmarshal(document, &h.set) == nil && len(h.set.Possession) == len(h.set.Members), "malformed set")
	seen := map[string]bool{}
	for seat, each := range h.set.Members {
		require(!seen[each.BlsKey] && each.Power < 1<<32, "malformed member")
		seen[each.BlsKey] = true
		h.set.Members[seat].ProofOfPossession = h.set.Possession[seat]
	}
	certificate := &reader{r.sized(4)}
	require(certificate.uint(1) == 3, "not a finalization")
	h.vote, h.bitmap, h.signature = certificate.take(48), certificate.sized(2), certificate.take(96)
	certificate.end()
	require(len(h.bitmap) > 0 && h.bitmap[len(h.bitmap)-1] != 0, "malformed bitmap")
	return h
}

func (h handover) requireComponent(index uint64, component, path []byte) {
	same(mixedRoot(component, index, 8, path), h.header[128:160], fmt.Sprintf("component %d is not under the root", index))
}

func (h handover) voters(trusted set) set {
	if h.set.Epoch == trusted.Epoch {
		return trusted
	}
	return h.set
}

func (h handover) signersIn(s set) (signers []member) {
	members := s.Members
	for seat := range 8 * len(h.bitmap) {
		if h.bitmap[seat/8]>>(seat%8)&1 == 1 {
			require(seat < len(members), "a signer is not a member")
			signers = append(signers, members[seat])
		}
	}
	return signers
}

func (h handover) requireFinal(trusted anchor) {
	chainID, voters := unhex(trusted.ChainID), h.voters(trusted.Set)
	signers := h.signersIn(voters)
	same(h.header[8:40], chainID, "another chain")
	require(uintAt(h.header, 40, 8) == h.set.Epoch, "the set is of another epoch")
	require(h.set.FaultModel == trusted.Set.FaultModel, "another fault model")
	same(h.vote[:16], h.header[40:56], "the certificate is of another view")
	same(h.vote[16:], hash(h.header), "the certificate is of another block")
	require(signedBy(signers, hash([]byte(domain+"finalize"), chainID, h.vote), h.signature), "invalid signature")
	signed, total := powerOf(signers), powerOf(voters.Members)
	require(signed >= total-voters.faulty(), fmt.Sprintf("no quorum: %d of %d", signed, total))
	for _, signer := range h.signersIn(h.set) {
		if _, known := trusted.Set.find(signer); !known {
			proof := unhex(signer.ProofOfPossession)
			require(len(proof) >= 96, "invalid proof of possession")
			digest := hash([]byte(domain+"possession"), unhex(signer.BlsKey), unhex(signer.PeerKey), proof[96:])
			require(signedBy([]member{signer}, digest, proof[:96]), "invalid proof of possession")
		}
	}
}

// signedBy is FastAggregateVerify. SetBytes checks that a point is in its subgroup.
func signedBy(signers []member, digest, signature []byte) bool {
	compressed := func(point []byte, size int) bool { return len(point) == size && point[0]&0x80 != 0 }
	var sum, key bls.G1
	sum.SetIdentity()
	for _, signer := range signers {
		point := unhex(signer.BlsKey)
		if !compressed(point, 48) || key.SetBytes(point) != nil || key.IsIdentity() {
			return false
		}
		sum.Add(&sum, &key)
	}
	var signed, message bls.G2
	if sum.IsIdentity() || !compressed(signature, 96) || signed.SetBytes(signature) != nil {
		return false
	}
	message.Hash(digest, []byte(ciphersuite))
	return bls.Pair(&sum, &message).IsEqual(bls.Pair(bls.G1Generator(), &signed))
}
