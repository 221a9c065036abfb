// A CometBFT node with a small ledger for this project's messages and bundles (docs/reference/formats.md). It checks
// signatures, both duplicate ids and balances. Its state is in memory, and it makes no proofs.
package main

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"sync"

	abci "github.com/cometbft/cometbft/abci/types"
	"github.com/cometbft/cometbft/cmd/cometbft/commands"
	"github.com/cometbft/cometbft/config"
	"github.com/cometbft/cometbft/libs/cli"
	"github.com/cometbft/cometbft/libs/log"
	"github.com/cometbft/cometbft/node"
	"github.com/cometbft/cometbft/p2p"
	"github.com/cometbft/cometbft/privval"
	"github.com/cometbft/cometbft/proxy"
)

const (
	signedLength = 160
	headerLength = 224
	recordLength = 80
	entryLength  = 128
	bundleKind   = 2
)

var le = binary.LittleEndian

type idSet map[[16]byte]struct{}

// The exported fields are the app_state of the genesis file.
type ledger struct {
	abci.BaseApplication
	Delegate     []byte
	Institutions [][]byte
	Balances     []int64

	verified          sync.Map // Hashes of transactions that passed CheckTx, so that none is verified twice.
	state             sync.Mutex
	uetrs, references []idSet // By institution.
	payments          int64
	appHash           []byte
}

func (l *ledger) InitChain(_ context.Context, r *abci.RequestInitChain) (*abci.ResponseInitChain, error) {
	err := json.Unmarshal(r.AppStateBytes, l)
	for range l.Institutions {
		l.uetrs, l.references = append(l.uetrs, idSet{}), append(l.references, idSet{})
	}
	return &abci.ResponseInitChain{}, err
}

func strideOf(tx []byte) int {
	if le.Uint16(tx[6:]) == bundleKind {
		return entryLength
	}
	return recordLength
}

func hashPair(left, right [32]byte) [32]byte {
	var pair [64]byte
	copy(pair[:], left[:])
	copy(pair[32:], right[:])
	return sha256.Sum256(pair[:])
}

// recordsRoot returns the Merkle root through which the signature covers the payments.
func recordsRoot(records []byte, stride int) [32]byte {
	nodes := make([][32]byte, 0, len(records)/stride+1)
	for ; len(records) > 0; records = records[stride:] {
		var tail [32]byte
		if stride == entryLength {
			tail = sha256.Sum256(records[64:stride])
		} else {
			copy(tail[:], records[64:stride])
		}
		nodes = append(nodes, hashPair(sha256.Sum256(records[:64]), tail))
	}
	var count, padding [32]byte
	le.PutUint64(count[:], uint64(len(nodes)))
	for ; len(nodes) > 1; padding = hashPair(padding, padding) {
		if len(nodes)%2 == 1 {
			nodes = append(nodes, padding)
		}
		for i := range len(nodes) / 2 {
			nodes[i] = hashPair(nodes[2*i], nodes[2*i+1])
		}
		nodes = nodes[:len(nodes)/2]
	}
	return hashPair(nodes[0], count)
}

func (l *ledger) verify(tx []byte) bool {
	if len(tx) <= headerLength || (len(tx)-headerLength)%strideOf(tx) != 0 {
		return false
	}
	key := l.Delegate
	if institution := int(le.Uint32(tx[8:])); strideOf(tx) == recordLength {
		if institution >= len(l.Institutions) {
			return false
		}
		key = l.Institutions[institution]
	}
	root := recordsRoot(tx[headerLength:], strideOf(tx))
	signed := sha256.Sum256(append([]byte("validator-swarm/v1/payment-message"), tx[:signedLength]...))
	return bytes.Equal(root[:], tx[96:128]) && ed25519.Verify(key, signed[:], tx[signedLength:headerLength])
}

func (l *ledger) CheckTx(_ context.Context, r *abci.RequestCheckTx) (*abci.ResponseCheckTx, error) {
	if !l.verify(r.Tx) {
		return &abci.ResponseCheckTx{Code: 1}, nil
	}
	l.verified.Store(sha256.Sum256(r.Tx), nil)
	return &abci.ResponseCheckTx{}, nil
}

func (l *ledger) pay(institution int, record []byte) bool {
	debtor, creditor, amount := int(le.Uint32(record[16:])), int(le.Uint32(record[20:])), int64(le.Uint64(record[24:]))
	if institution >= len(l.Institutions) || max(debtor, creditor) >= len(l.Balances) {
		return false
	}
	uetr, reference := [16]byte(record), [16]byte(record[64:])
	_, hasUetr := l.uetrs[institution][uetr]
	_, hasReference := l.references[institution][reference]
	if hasUetr || hasReference || amount <= 0 || amount > l.Balances[debtor] {
		return false
	}
	l.uetrs[institution][uetr], l.references[institution][reference] = struct{}{}, struct{}{}
	l.Balances[debtor] -= amount
	l.Balances[creditor] += amount
	l.payments++
	return true
}

// execute returns a byte for each payment: 0 if it settled, 1 if it was rejected.
func (l *ledger) execute(tx []byte) []byte {
	stride, institution := strideOf(tx), le.Uint32(tx[8:])
	codes := make([]byte, (len(tx)-headerLength)/stride)
	for i := range codes {
		record := tx[headerLength+i*stride:]
		if stride == entryLength {
			institution = le.Uint32(record[112:])
		}
		if !l.pay(int(institution), record) {
			codes[i] = 1
		}
	}
	return codes
}

// FinalizeBlock emits one event, which maps the start of each message's signature to its number of rejected payments.
func (l *ledger) FinalizeBlock(_ context.Context, r *abci.RequestFinalizeBlock) (*abci.ResponseFinalizeBlock, error) {
	l.state.Lock()
	defer l.state.Unlock()
	var results []*abci.ExecTxResult
	event := abci.Event{Type: "executed"}
	for _, tx := range r.Txs {
		if _, known := l.verified.LoadAndDelete(sha256.Sum256(tx)); !known && !l.verify(tx) {
			results = append(results, &abci.ExecTxResult{Code: 1})
			continue
		}
		codes := l.execute(tx)
		results = append(results, &abci.ExecTxResult{Data: codes})
		id, rejected := fmt.Sprintf("%x", tx[signedLength:signedLength+12]), bytes.Count(codes, []byte{1})
		event.Attributes = append(event.Attributes, abci.EventAttribute{Key: id, Value: fmt.Sprint(rejected)})
	}
	if len(results) > 0 {
		balances, _ := binary.Append(nil, le, l.Balances)
		hash := sha256.Sum256(balances)
		l.appHash = hash[:]
	}
	return &abci.ResponseFinalizeBlock{TxResults: results, Events: []abci.Event{event}, AppHash: l.appHash}, nil
}

// Query returns the number of settled payments and all balances, as JSON.
func (l *ledger) Query(context.Context, *abci.RequestQuery) (*abci.ResponseQuery, error) {
	l.state.Lock()
	defer l.state.Unlock()
	state, err := json.Marshal(map[string]any{"payments": l.payments, "balances": l.Balances})
	return &abci.ResponseQuery{Info: string(state)}, err
}

func newNode(c *config.Config, logger log.Logger) (*node.Node, error) {
	nodeKey, err := p2p.LoadNodeKey(c.NodeKeyFile())
	if err != nil {
		return nil, err
	}
	signer := privval.LoadFilePV(c.PrivValidatorKeyFile(), c.PrivValidatorStateFile())
	// With a lock for each ABCI connection, CheckTx runs beside execution.
	client := proxy.NewConnSyncLocalClientCreator(&ledger{})
	return node.NewNode(c, signer, nodeKey, client, node.DefaultGenesisDocProviderFunc(c),
		config.DefaultDBProvider, node.DefaultMetricsProvider(c.Instrumentation), logger)
}

func main() {
	commands.RootCmd.AddCommand(commands.TestnetFilesCmd, commands.ShowNodeIDCmd, commands.NewRunNodeCmd(newNode))
	if cli.PrepareBaseCmd(commands.RootCmd, "CMT", ".").Execute() != nil {
		os.Exit(1)
	}
}
