package main

import (
	"encoding/hex"
	"time"
)

const eraBlocks = 4096

// A payment is what a valid proof shows. Amount is in minor units, Time in ms since the Unix epoch.
type payment struct {
	UETR     string `json:"uetr"`
	Amount   uint64 `json:"amount,string"`
	Currency uint64 `json:"currency"`
	Debtor   string `json:"debtor"`
	Creditor string `json:"creditor"`
	Height   uint64 `json:"height"`
	Time     uint64 `json:"time"`
}

// readReceipt does steps 1 to 4 of "Verifying a proof", and returns the block's leaf in the history.
func readReceipt(r *reader) (paid payment, record, blockLeaf []byte) {
	require(string(r.take(4)) == "VSP1" && r.uint(2) == 1, "not a proof of version 1")
	kind := r.uint(2)
	require(kind >= 1 && kind <= 3, "unknown kind of message")
	record = r.take(80)
	leaf := hash(hash(record[:64]), record[64:], zeros(16))
	if kind == 2 {
		rest := r.take(48)
		require(uintAt(rest, 36, 4) < 1<<15, "the fencing token is out of range")
		leaf = hash(hash(record[:64]), hash(record[64:], rest))
	}
	if kind == 3 {
		leaf = hash(record, r.take(112))
	}
	institution, zone := r.take(4), r.take(2)
	require(r.uint(2) == 0, "a reserved field is not zero")
	position, first, payments, ofBlock := r.uint(4), r.uint(4), r.uint(4), r.uint(4)
	number, leaves, height, blockTime := r.uint(4), r.uint(4), r.uint(8), r.uint(8)
	require(position >= first && height > 0, "impossible position")
	i := position - first

	recordsRoot := mixedRoot(leaf, i, payments, r.path())
	same(recordsRoot, r.take(32), "the record is not in the message")
	messageHash, codes := r.take(32), r.take(32)
	require(codes[i%32] == 0, "the receipt is not that of a settled payment")
	codesRoot := mixedRoot(codes, i/32, (payments+31)/32, r.path())
	place := hash(codesRoot, institution, le(kind, 2), zone, le(first, 4), le(ofBlock, 4), le(height, 8), le(blockTime, 8))
	receiptsRoot := mixedRoot(hash(hash(recordsRoot, messageHash), place), number, leaves, r.path())
	same(receiptsRoot, r.take(32), "the message is not in the block")

	paid = payment{UETR: hex.EncodeToString(record[:16]), Height: height, Time: blockTime}
	paid.Amount = uintAt(record, 24, 7)
	// The bits above the currency hold the priority and a flag.
	paid.Currency = uintAt(record, 32, 2) & 0x3ff
	return paid, record, hash(receiptsRoot, r.take(32))
}

// readHistory does step 5.
func readHistory(r *reader, leaf []byte, index uint64) (history []byte, count uint64) {
	underWay, count := r.uint(1), r.uint(8)
	require(index < count, "the block is not in the history")
	era, closedEras := index/eraBlocks, count/eraBlocks
	eraRoot := bareRoot(leaf, index%eraBlocks, eraBlocks, r.path())
	amongEras, other := r.path(), r.take(32)
	if era == closedEras {
		require(underWay == 1 && len(amongEras) == 0, "the era is under way")
		return mix(hash(other, eraRoot), count), count
	}
	require(underWay == 0, "the era is closed")
	return mix(hash(mixedRoot(eraRoot, era, closedEras, amongEras), other), count), count
}

// readOwners does step 6, and returns the institutions' component.
func readOwners(r *reader, record []byte) (debtor, creditor string, component []byte) {
	accounts := r.uint(4)
	owner := func(offset uint64) (string, []byte) {
		bic := r.take(11)
		return string(bic), mixedRoot(append(bic, zeros(21)...), uintAt(record, offset, 4)&0xfffff, accounts, r.path())
	}
	debtor, root := owner(16)
	creditor, again := owner(20)
	same(root, again, "the owners have different roots")
	return debtor, creditor, hash(r.take(32), root)
}

func degradedRegions(coverage []byte) map[string]bool {
	r, degraded := &reader{coverage}, map[string]bool{}
	r.take(8)
	for range r.uint(2) {
		degraded[string(r.sized(2))] = true
	}
	return degraded
}

func verify(proof []byte, trusted anchor, now time.Time) payment {
	r := &reader{proof}
	paid, record, blockLeaf := readReceipt(r)
	history, count := readHistory(r, blockLeaf, paid.Height-1)
	historyPath, coverage, coveragePath := r.take(96), r.sized(4), r.take(96)
	debtor, creditor, institutions := readOwners(r, record)
	institutionsPath, own := r.take(96), readHandover(r)
	var way []handover
	for range r.uint(2) {
		way = append(way, readHandover(r))
	}
	r.end()

	require(count == uintAt(own.header, 120, 8), "the history is of another height")
	own.requireComponent(2, history, historyPath)
	own.requireComponent(3, institutions, institutionsPath)
	own.requireComponent(6, hash(coverage), coveragePath)

	require(now.Before(trusted.Time.Add(trustingPeriod)), "the anchor has expired")
	require(uintAt(own.header, 104, 8) <= uint64(now.Add(clockDrift).UnixMilli()), "dated in the future")
	for _, next := range way {
		if next.set.Epoch > trusted.Set.Epoch && trusted.Set.vouchesFor(next.signersIn(next.set)) {
			next.requireFinal(trusted)
			trusted.Set = next.set
		}
	}
	signers := own.signersIn(own.set)
	require(trusted.Set.vouchesFor(signers), "too few trusted signers")
	own.requireFinal(trusted)

	degraded, signed := degradedRegions(coverage), map[string]uint64{}
	for _, signer := range signers {
		signed[signer.Region] += signer.Power
	}
	for region, power := range own.set.RequiredRegions {
		require(degraded[region] || signed[region] >= power, "a required region did not sign")
	}
	paid.Debtor, paid.Creditor = debtor, creditor
	return paid
}
