/**
 * Validators without a chain, for tests of everything between the planner and an API server: every claim counts as
 * proven, and a transaction takes effect as soon as it is submitted.
 */
import { createHash } from "node:crypto";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { blsSigner } from "../../protocol/crypto/bls.ts";
import { provePeerKey } from "../../protocol/ledger/state/membership/peer-proof.ts";
import type { ObjectId } from "../kube/object-types-and-accessors.ts";
import { seatOfIdentity } from "../objects/names.ts";
import type { CallResult, OperatorKey, Validators, ValidatorTarget } from "../observe/validator-client-interface.ts";
import type { PublicKeys, Transaction } from "../plan/governance-transaction-types.ts";
import { setAfter } from "../plan/model-checker/apply-actions-to-model.ts";
import type { Report, SetMember, ValidatorSet } from "../plan/observed-state-types.ts";

export interface ModelValidators extends Validators {
  /** The set in force in a swarm; undefined before genesis. */
  readonly set: (swarm: ObjectId) => ValidatorSet | undefined;
  /** Makes an identity follow without voting from now on. */
  readonly silence: (swarm: ObjectId, identity: string) => void;
}

/** Executes a swarm's transactions. */
export interface ModelChain {
  readonly set: () => ValidatorSet;
  readonly execute: (transaction: Transaction) => CallResult;
}

interface ModelSwarm {
  targets: readonly ValidatorTarget[];
  started: Set<string>;
  silent: Set<string>;
  chain?: ModelChain;
  height: number;
}

const seed = new Uint8Array(32).fill(7);
/** An operator's key for tests with models. */
export const modelKey: OperatorKey = { seed, publicKey: Buffer.from(ed25519Signer(seed).publicKey).toString("hex") };

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");

/** Derives the keys of an identity from its name, so that they never change. */
function keysOf(identity: string, swarm: ObjectId, chainName?: string): PublicKeys {
  const seed = createHash("sha256").update(identity).digest();
  const peer = ed25519Signer(seed).publicKey;
  const bls = blsSigner(seed);
  const site = swarm.slice(swarm.indexOf("/") + 1);
  const peerProof = provePeerKey(ed25519Signer(seed), {
    chainName: chainName ?? site,
    site,
    seat: seatOfIdentity(identity),
  });
  return {
    blsKey: hex(bls.publicKey),
    peerKey: hex(peer),
    proofOfPossession: hex(bls.provePossession(peer)),
    peerProof,
  };
}

const stubs: Pick<Validators, "govern" | "recordCommand" | "confirmDate" | "lastError"> = {
  lastError: () => "",
  govern: async () => ({ proven: undefined, transactions: [] }),
  confirmDate: async () => ({ kind: "done" }),
  recordCommand: async () => ({ kind: "done" }),
};

/** `wake` is called when reports change, as with real validators. `chainName`: by default each swarm's name. */
export function createModelValidators(
  wake: (swarm: ObjectId) => void,
  startChain = grantAll,
  chainName?: string,
): ModelValidators {
  const swarms = new Map<ObjectId, ModelSwarm>();
  const keys = new Map<string, PublicKeys>();
  const swarmAt = (id: ObjectId) => {
    const known: ModelSwarm = swarms.get(id) ?? { targets: [], started: new Set(), silent: new Set(), height: 0 };
    swarms.set(id, known);
    return known;
  };
  const keysAt = (id: ObjectId, identity: string) => {
    const known = keys.get(identity) ?? keysOf(identity, id, chainName);
    keys.set(identity, known);
    return known;
  };

  return {
    set: (id) => swarms.get(id)?.chain?.set(),
    silence(id, identity) {
      swarmAt(id).silent.add(identity);
      queueMicrotask(() => wake(id));
    },
    forkCheck: () => ({}),
    anchor: () => "",
    forget: (id) => void swarms.delete(id),
    follow(id, { targets }) {
      const swarm = swarmAt(id);
      const shape = (all: readonly ValidatorTarget[]) =>
        all.map(({ podUid, address }) => `${podUid} ${address}`).join();
      if (shape(swarm.targets) === shape(targets)) return;
      swarm.targets = targets;
      queueMicrotask(() => wake(id));
    },
    samples: () => ({ windows: [], problem: "" }),
    reports(id) {
      const { targets, started, silent, chain, height } = swarmAt(id);
      const set = chain?.set();
      const members = new Set(set?.members.map(({ blsKey }) => blsKey));
      const signs = (identity: string) => started.has(identity) && !silent.has(identity);
      const signing = new Set(targets.flatMap(({ identity }) => (signs(identity) ? keysAt(id, identity).blsKey : [])));
      const liveMembers = set?.members.filter(({ blsKey }) => signing.has(blsKey)).map(({ id }) => id);
      return targets.map(({ identity, podUid }): Report => {
        const follows = set !== undefined && started.has(identity);
        const votes = follows && members.has(keysAt(id, identity).blsKey);
        const claim = <T>(value: T) =>
          follows ? ({ kind: "verified", value } as const) : ({ kind: "absent" } as const);
        return {
          identity,
          podUid,
          observedAt: Date.now(),
          keys: { kind: "verified", value: keysAt(id, identity) },
          role: votes ? "validator" : follows ? "learner" : "waiting",
          voting: votes && signs(identity),
          epoch: set?.epoch ?? 0,
          view: height,
          height: claim(height),
          root: { kind: "absent" },
          sets: set ? claim({ current: set, pending: undefined }) : { kind: "absent" },
          liveMembers: follows ? (liveMembers ?? []) : [],
          outcomes: claim([]),
        };
      });
    },
    ...stubs,
    async provideGenesis(id, identity, document) {
      const swarm = swarmAt(id);
      swarm.started.add(identity);
      swarm.chain ??= startChain(Buffer.from(document).toString("utf8"));
      queueMicrotask(() => wake(id));
      return { kind: "done" };
    },
    async submit(id, transaction) {
      const swarm = swarmAt(id);
      if (transaction.epoch !== swarm.chain?.set().epoch) return { kind: "refused", reason: "of another epoch" };
      swarm.height += 100;
      queueMicrotask(() => wake(id));
      return swarm.chain.execute(transaction);
    },
  };
}

/** `genesis`: the document as JSON. */
function grantAll(genesis: string): ModelChain {
  let set = genesisSet(JSON.parse(genesis));
  return {
    set: () => set,
    execute(transaction) {
      set = setAfter(set, transaction.body);
      return { kind: "done" };
    },
  };
}

interface Document {
  readonly members: readonly Omit<SetMember, "managed">[];
  readonly parameters: Readonly<Record<string, number | string>>;
  readonly requiredRegions?: Readonly<Record<string, number>>;
  readonly roles?: ValidatorSet["roles"];
  readonly protocolVersion?: number;
}

function genesisSet({ members, parameters, requiredRegions = {}, roles, protocolVersion = 1 }: Document): ValidatorSet {
  return {
    epoch: 0,
    members: members.map(({ id, power, region, zones, blsKey, peerKey }) => {
      return { id, power, region, zones, blsKey, peerKey, managed: true };
    }),
    learners: [],
    parameters,
    requiredRegions,
    ...(roles && { roles }),
    degradedRegions: [],
    protocol: { version: protocolVersion },
  };
}
