package main

import (
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/std/permutation/poseidon2"
	"github.com/consensys/gnark/std/selector"
)

const (
	banks      = 16
	amountBits = 53 // as in the ledger
	treeDepth  = 17 // as in protocol/netting/journal.ts
)

// Position is what the chain learns of one bank in one cycle.
type Position struct{ From, To, Net, PaymentLimit, CycleLimit frontend.Variable }

// Payment stays private. Amount 0 marks an empty slot, whose leaf is 0.
type Payment struct{ Debtor, Creditor, Amount, Commitment frontend.Variable }

// Cycle holds if the payments lead each bank's journal from From to To, keep its limits, and add up to its Net.
type Cycle struct {
	Root      frontend.Variable `gnark:",public"`
	Positions [banks]Position   `gnark:",public"`
	Payments  []Payment         // one for each slot
}

func (c *Cycle) Define(api frontend.API) error {
	hash, err := poseidon2.NewPoseidon2FromParameters(api, 2, 8, 56)
	if err != nil {
		return err
	}
	// Not std/rangecheck: it changes the proof's format and the equation that verifies it.
	atMost := func(value, limit frontend.Variable) { api.ToBinary(api.Sub(limit, value), amountBits) }

	var heads, paid, received [banks]frontend.Variable
	for b, position := range c.Positions {
		heads[b], paid[b], received[b] = position.From, 0, 0
	}
	var nodes []frontend.Variable
	for _, p := range c.Payments {
		isDebtor, isCreditor := selector.Decoder(api, banks, p.Debtor), selector.Decoder(api, banks, p.Creditor)
		var before, limit frontend.Variable = 0, 0
		for b := range banks {
			before = api.Add(before, api.Mul(isDebtor[b], heads[b]))
			limit = api.Add(limit, api.Mul(isDebtor[b], c.Positions[b].PaymentLimit))
		}
		api.ToBinary(p.Amount, amountBits)
		atMost(p.Amount, limit)

		terms := api.Add(api.Mul(p.Amount, banks*banks), api.Mul(p.Debtor, banks), p.Creditor)
		entry := hash.Compress(hash.Compress(before, terms), p.Commitment)
		isEmpty := api.IsZero(p.Amount)
		nodes = append(nodes, api.Select(isEmpty, 0, entry))

		step := api.Select(isEmpty, 0, api.Sub(entry, before))
		for b := range banks {
			heads[b] = api.Add(heads[b], api.Mul(isDebtor[b], step))
			paid[b] = api.Add(paid[b], api.Mul(isDebtor[b], p.Amount))
			received[b] = api.Add(received[b], api.Mul(isCreditor[b], p.Amount))
		}
	}
	for b, position := range c.Positions {
		api.AssertIsEqual(position.To, heads[b])
		api.AssertIsEqual(position.Net, api.Sub(received[b], paid[b]))
		atMost(paid[b], position.CycleLimit)
	}
	api.AssertIsEqual(c.Root, merkleRoot(hash, nodes))
	return nil
}

// merkleRoot pads the leaves with zeros, so a cycle has the same root whether it is proven or co-signed.
func merkleRoot(hash *poseidon2.Permutation, nodes []frontend.Variable) frontend.Variable {
	var empty frontend.Variable = 0
	for range treeDepth {
		if len(nodes)%2 == 1 {
			nodes = append(nodes, empty)
		}
		var parents []frontend.Variable
		for at := 0; at < len(nodes); at += 2 {
			parents = append(parents, hash.Compress(nodes[at], nodes[at+1]))
		}
		nodes, empty = parents, hash.Compress(empty, empty)
	}
	return nodes[0]
}
