/**
 * Runs whole validators in one process and virtual time: the shipped driver, storage, ledger and signatures over a
 * simulated clock, network and disk.
 */
import { fail } from "node:assert";
import { bytesToHex } from "@noble/hashes/utils.js";
import { type Ed25519Signer, ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { mlDsaSigner } from "../../../lib/keys/ml-dsa.ts";
import { defaultParameters } from "../../../protocol/consensus/parameters.ts";
import type { EpochConfig, GovernanceTransaction } from "../../../protocol/consensus/types.ts";
import { blsSigner } from "../../../protocol/crypto/bls.ts";
import { memberSigners, type Signers } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import type { RuleBook } from "../../../protocol/ledger/rules-by-version.ts";
import { type GenesisDocument, parseGenesis } from "../../../protocol/ledger/state/genesis.ts";
import type { ActionDocument } from "../../../protocol/ledger/state/governance/action.ts";
import { createMemoryIds } from "../../../protocol/ledger/state/remembered-ids/in-memory.ts";
import { decisionOf } from "../../../protocol/ledger/testing/chain.ts";
import { inSites, type SiteKeys } from "../../../protocol/ledger/testing/sites.ts";
import { possessionOf } from "../../../protocol/seals/seal.ts";
import { createSigningGuard, type SigningGuard } from "../../signing/double-sign-guard.ts";
import { processDisk } from "../../simulator/ports/process-disk.ts";
import {
  createSimClock,
  createSimWorld,
  type SimClock,
  type SimClockOptions,
  type SimWorld,
  simEpochMs,
} from "../../simulator/ports/sim-clock.ts";
import { createSimDisk, type SimDisk } from "../../simulator/ports/sim-disk.ts";
import {
  clockOf,
  costOf,
  createSimHost,
  portOf,
  type SimHost,
  type SimProcess,
} from "../../simulator/ports/sim-host.ts";
import { createSimNetwork, type SimNetwork, type SimNetworkPort } from "../../simulator/ports/sim-network.ts";
import type { StorageFault } from "../../storage/storage-errors.ts";
import { openStore } from "../../storage/store.ts";
import type { Store } from "../../storage/types.ts";
import { type Chain, ledgerFromGenesis } from "../chain/open-ledger.ts";
import { type Driver, startDriver } from "../driver.ts";
import type { Network } from "../io-interfaces.ts";
import type { Limits } from "../limits.ts";
import type { DriverContext } from "../options.ts";
import type { DriverEvent, SettledBlock, SubmitResult, ValidatorStatus } from "../service-interfaces.ts";
import { createMessages, type MessageOptions, seeded, signerNamed } from "./payment-messages.ts";
import { trailOptions } from "./trail-options.ts";

const regions = ["eu-west", "us-east", "ap-south", "eu-north"] as const;
/** Returns a node's address on the network. Members have their names, and a twin's process its own address. */
const addressOf = (index: number) => `node ${index}`;
const openingBalance = 1_000_000_000;

export const pendingAccountOf = (institution: number): number => 4 + institution;

export interface SwarmOptions {
  readonly seed: number;
  /** Virtual time that has begun already; absent: a new one from the seed. */
  readonly world?: SimWorld | undefined;
  readonly members?: number;
  /** Returns the key of "institution 0", "delegate", "governance" and so on; absent: `signerNamed`. */
  readonly signerNamed?: (name: string) => Ed25519Signer;
  /** Absent: the key "governance" alone, with which `Swarm.governance` signs. */
  readonly governors?: GenesisDocument["governance"];
  /** True to give every node a seal key. */
  readonly seals?: boolean;
  /** Without an `idleInterval` the chain never rests, so that a test can wait for empty blocks. */
  readonly parameters?: Record<string, number | string>;
  readonly limits?: Partial<Limits>;
  /** Residency zones of each member. */
  readonly zones?: readonly (readonly string[])[];
  /** Segment size of the logs. Smaller segments are dropped sooner. */
  readonly segmentBytes?: number;
  /** Number of blocks for which the logs keep a batch that no block has; absent: as many as in a real one. */
  readonly batchGrace?: number;
  /** Voting power of each member; absent: 1 each. */
  readonly powers?: readonly number[];
  /**
   * Members that a second process runs for, with the same keys and its own volume. These nodes follow the members', in
   * this order.
   */
  readonly twins?: readonly number[];
  /** Number of learners, named in genesis. Their nodes follow the twins'. */
  readonly learners?: number;
  /** Errors of a node's clock. */
  readonly clock?: (node: number) => SimClockOptions;
  /** Wraps the network of a node's driver. */
  readonly port?: (node: number, port: SimNetworkPort) => Network;
  /** Wraps the signing keys of a node's driver. */
  readonly signers?: (node: number, signers: Signers) => Signers;
  /** Wraps a node's signing guard. */
  readonly signingGuard?: (node: number, signingGuard: SigningGuard) => SigningGuard;
  /** Wraps the remembered ids of a node's ledger. */
  readonly ids?: (node: number, ids: Store["ids"]) => Store["ids"];
  /** Wraps the volume of a node's driver. */
  readonly store?: (node: number, store: Store) => Store;
  readonly wrapContext?: (context: DriverContext, node: number) => DriverContext;
  /** Replaces fields of the genesis document. */
  readonly genesis?: Partial<GenesisDocument>;
  /** Returns the document to use, given the one that the other options make. */
  readonly amendGenesis?: ((genesis: GenesisDocument) => GenesisDocument) | undefined;
  /** Number from which the nodes' keys are derived; absent: 0. */
  readonly firstKey?: number;
  /** Rules known to a node's release; absent: this release's. */
  readonly rules?: (node: number) => RuleBook | undefined;
  /** Trust anchor that a node is given when it starts. */
  readonly anchor?: (node: number) => Chain["anchor"];
  /** True if nodes keep audit trails. The test publishes them itself. */
  readonly trails?: boolean;
  /** Protocol version that learners try. */
  readonly rehearseProtocol?: number;
  /** Receives each event of `Node.events` as it happens. */
  readonly observe?: (node: number, event: DriverEvent) => void;
  /** Called whenever a node has a new driver, also after it restarted itself for a later epoch. */
  readonly onStarted?: (node: number) => void;
  readonly faultModel?: "Byzantine" | "Crash";
  /** Region of each member; absent: one each. */
  readonly regions?: readonly string[];
  /** Power that settlement requires, by region; absent: some of each. */
  readonly requiredRegions?: Readonly<Record<string, number>>;
  readonly roles?: GenesisDocument["roles"];
  /** Each seat's site. */
  readonly sites?: (seat: number) => SiteKeys;
  /** Number of institutions, up to five; absent: four. */
  readonly institutions?: number;
  /** True to give each of four institutions a small second account that holds and queues (`pendingAccountOf`). */
  readonly pendingAccounts?: boolean;
  /** All banks but `punctualBank` choose the next day for late payments, for runs in which days pass while they send. */
  readonly nextDay?: boolean;
}

interface Node {
  readonly name: string;
  disk: SimDisk;
  clock: SimClock;
  port: SimNetworkPort;
  driver: Driver | undefined;
  /** Open while the driver runs. */
  store: Store | undefined;
  /** Delay before each sync of the node's disk, ms. */
  syncDelay: number;
  /** Changes when a process starts and when it dies, so that late calls of an earlier process have no effect. */
  life: number;
  readonly events: DriverEvent[];
  readonly failures: unknown[];
  /** Why the node's keys sign nothing any more; "" while they may. */
  retired: string;
  /** The damage that its running store has found last. */
  damage: StorageFault | undefined;
}

const stoppedNode = (machine: Pick<Node, "name" | "disk" | "clock" | "port">): Node => ({
  ...machine,
  driver: undefined,
  store: undefined,
  syncDelay: 0,
  life: 0,
  events: [],
  failures: [],
  retired: "",
  damage: undefined,
});

export interface Swarm {
  readonly world: SimWorld;
  readonly network: SimNetwork;
  /** The machine that all nodes run on. */
  readonly host: SimHost;
  readonly nodes: readonly Node[];
  start(index: number): Promise<void>;
  startAll(): Promise<void>;
  /** Opens the volume of a node that is down, for as long as the work takes. */
  prepareVolume(index: number, work: (store: Store) => Promise<void>): Promise<void>;
  /** Cuts the node's power: unsynced writes to its disk may be lost. */
  crash(index: number): void;
  /** Kills only the process. The next one reads what this one wrote, on the disk or not. */
  kill(index: number): void;
  message(options: MessageOptions): Uint8Array;
  /** Returns the private payload that a message with these options commits to. */
  privateOf(options: MessageOptions): Uint8Array | undefined;
  /**
   * Builds a bundle whose entries are messages of one payment each, and its private payload. All institutions have one
   * delegate. `messages`: earlier messages to use; absent: new ones are made.
   */
  bundle(
    entries: readonly MessageOptions[],
    messages?: readonly Uint8Array[],
  ): { readonly message: Uint8Array; readonly private: Uint8Array | undefined };
  /** Submits a message. `result` is set while the world runs on. */
  submit(index: number, message: Uint8Array, privatePayload?: Uint8Array): { result: SubmitResult | undefined };
  /** Returns the UETR of payment `index` of the message with this id. */
  uetr(id: string, index: number, institution?: number): Uint8Array;
  reference(id: string, index: number, institution?: number): Uint8Array;
  readonly genesisConfig: EpochConfig;
  readonly chain: Chain;
  /** Opening balance of each account, minor units. */
  readonly openings: readonly bigint[];
  signersOf(index: number): Signers;
  governance(nonce: number, action: ActionDocument): GovernanceTransaction;
  until(condition: () => boolean, limitMs: number): Promise<void>;
  status(index: number): ValidatorStatus;
  settled(index: number): number;
  driver(index: number): Driver;
  /** Collects a node's stream of settled blocks from a height on. */
  stream(index: number, from: number): { readonly blocks: SettledBlock[]; stop(): void };
}

const seededSigners = (i: number, { seals, firstKey = 0 }: SwarmOptions) =>
  memberSigners(
    blsSigner(seeded(`bls ${firstKey + i}`)),
    ed25519Signer(seeded(`peer ${firstKey + i}`)),
    seals ? mlDsaSigner(seeded(`seal ${firstKey + i}`)) : undefined,
  );

const sizesOf = ({ segmentBytes = 1 << 18, batchGrace = 1_024 }: SwarmOptions) => ({ segmentBytes, batchGrace });

/** Returns the clients' time, whatever the validators' clocks show: ms since the Unix epoch. */
export const trueTime = (world: SimWorld) => Math.floor(simEpochMs + world.now() + world.suspendedMs());

/** Returns whether a start failed only because the disk cannot be written now. */
export const isDiskFailure = (error: unknown): boolean => /no-space|input-output/.test(String(error));

/** Returns a predicate for whether the node's current process still runs. Restarting itself ends it too. */
export function watchProcess({ nodes }: Swarm, index: number): () => boolean {
  const life = nodes[index]?.life;
  return () => nodes[index]?.life === life;
}

export function createSwarm(options: SwarmOptions): Swarm {
  const { world = createSimWorld(options.seed), signerNamed: named = signerNamed } = options;
  const network = createSimNetwork(world);
  const host = createSimHost(world);
  const count = options.members ?? 4;
  const keys = Array.from({ length: count + (options.learners ?? 0) }, (_, i) => seededSigners(i, options));
  const institutions = Array.from({ length: options.institutions ?? 4 }, (_, i) => named(`institution ${i}`));
  const governor = named("governance");
  const delegate = named("delegate");
  const genesisKeys = { members: keys.slice(0, count), learners: keys.slice(count), institutions, governor, delegate };
  const parsed = parseGenesis(genesisOf(options, genesisKeys, trueTime(world) - 1_000));
  if (parsed.kind === "refused") throw new Error(parsed.reasons.join("\n"));
  const chain = { genesis: parsed.genesis, chainId: parsed.chainId };

  let nonces = 0;
  const twins = options.twins ?? [];
  const keysOf = (index: number): number => (index < count ? index : (twins[index - count] ?? index - twins.length));
  function signersOf(index: number): Signers {
    const signers = keys[keysOf(index)];
    if (!signers) throw new Error(`no keys ${index}`);
    return signers;
  }
  const nodes = [...keys.keys(), ...twins.keys()].map((_, index) => {
    const name = bytesToHex(signersOf(index).peer.publicKey);
    const disk = createSimDisk(world.random);
    const clock = createSimClock(world, options.clock?.(index));
    return stoppedNode({ name, disk, clock, port: network.join(name, addressOf(index)) });
  });
  // A seat's next identity is the learner of the same number. Whichever runs answers at the seat's address.
  network.setResolver((address) => {
    const seat = Number(address.replace("/sim/seat-", ""));
    const at = [seat, count + twins.length + seat].find((index) => nodes[index]?.driver);
    return at === undefined ? undefined : addressOf(at);
  });
  const nodeAt = (index: number): Node => {
    const node = nodes[index];
    if (!node) throw new Error(`no node ${index}`);
    return node;
  };
  const driver = (index: number): Driver => {
    const running = nodeAt(index).driver;
    if (!running) throw new Error(`node ${index} is not running`);
    return running;
  };

  function kill(index: number): void {
    const node = nodeAt(index);
    node.life += 1;
    node.clock.stop();
    node.port.crash();
    node.driver = undefined;
    node.store = undefined;
  }

  function crash(index: number): void {
    kill(index);
    nodeAt(index).disk.crash(world.random);
  }

  async function openVolume(index: number, process: SimProcess, alive: () => boolean): Promise<Store> {
    const node = nodeAt(index);
    const random = (bytes: number) => Uint8Array.from({ length: bytes }, () => Math.floor(world.random() * 256));
    const disk = processDisk(node.disk, world, process, () => node.syncDelay, alive);
    const opening = await openStore(disk, "/volume", {
      random,
      ...sizesOf(options),
      minFreeBytes: 1 << 12,
      // Small tables for hundreds of small worlds: a real one has 17 MiB.
      idsInMemory: 1 << 12,
      trail: options.trails ? trailOptions(chain, index, signersOf(index).peer, node.clock) : undefined,
      onCorrupt: (fault) => {
        node.damage = fault;
      },
    });
    if (opening.kind === "fault")
      throw new Error(`${opening.fault.kind} ${opening.fault.path}: ${opening.fault.message}`);
    return opening.store;
  }

  async function startNode(index: number): Promise<void> {
    const node = nodeAt(index);
    const signers = signersOf(index);
    const process = host.spawn(node.name);
    node.clock = clockOf(process, createSimClock(world, options.clock?.(index)));
    node.port = portOf(process, network.join(node.name, addressOf(index)));
    const life = ++node.life;
    const alive = () => node.life === life;
    const volume = await openVolume(index, process, alive);
    const { clock } = node;
    node.store = volume;
    const store = options.store?.(index, volume) ?? volume;
    const live = await startDriver({
      random: (bytes) => seeded(`nonce ${options.seed} ${nonces++}`).subarray(0, bytes),
      clock,
      network: options.port?.(index, node.port) ?? node.port,
      store: options.ids ? Object.create(store, { ids: { value: options.ids(index, volume.ids) } }) : store,
      chain: { ...chain, rules: options.rules?.(index), anchor: options.anchor?.(index) },
      rehearseProtocol: options.rehearseProtocol,
      wrapContext: (context) => options.wrapContext?.(context, index) ?? context,
      signers: options.signers?.(index, signers) ?? signers,
      createSigningGuard(...made) {
        const signingGuard = createSigningGuard(...made);
        return options.signingGuard?.(index, signingGuard) ?? signingGuard;
      },
      peerName: (peerKey) => peerKey,
      addressesOf: (id) => [`/sim/${id}`],
      ...(options.limits ? { limits: options.limits } : {}),
      observe: (event) => {
        if (!alive()) return;
        process.charge(costOf(event));
        node.events.push(event);
        options.observe?.(index, event);
      },
      onFatal: (error) => alive() && node.failures.push(error),
      onMoved: () => {
        if (!alive()) return;
        crash(index);
        const starting = startNode(index);
        const next = node.life;
        // It may be killed while it starts, and stays down if its disk fails then.
        starting.catch((error: unknown) => node.life === next && !isDiskFailure(error) && node.failures.push(error));
      },
      onRetired: ({ message }) => {
        if (!alive()) return;
        node.retired = message;
        crash(index);
      },
    });
    if (!alive()) return;
    node.driver = live;
    options.onStarted?.(index);
  }

  const messages = createMessages({ chainId: chain.chainId, institutions, delegate, wall: () => trueTime(world) });
  const swarm: Swarm = {
    openings: chain.genesis.accounts.map((account) => BigInt(account.openingBalance)),
    signersOf,
    chain,
    genesisConfig: ledgerFromGenesis(chain, createMemoryIds()).epochConfig,
    world,
    network,
    host,
    nodes,
    driver,
    start: (index) => runUntilDone(world, startNode(index)),
    prepareVolume: (index, work) =>
      runUntilDone(
        world,
        openVolume(index, host.spawn(nodeAt(index).name), () => true).then((store) =>
          work(store).finally(() => store.close()),
        ),
      ),
    async startAll() {
      for (const i of nodes.keys()) await swarm.start(i);
    },
    crash,
    kill,
    ...messages,
    submit(index, message, privatePayload) {
      const outcome: { result: SubmitResult | undefined } = { result: undefined };
      void driver(index)
        .services.submit(message, privatePayload, "")
        .then((result) => {
          outcome.result = result;
        });
      return outcome;
    },
    governance: (nonce, action) =>
      decisionOf(
        chain.chainId,
        chain.genesis.time + wholeDays((nodes[0]?.clock.now().wall ?? 0) - chain.genesis.time),
        action,
        nonce,
        [{ key: bytesToHex(governor.publicKey), sign: governor.sign }],
      ),
    async until(condition, limitMs) {
      const reached = await world.until(() => condition() || nodes.some((node) => node.failures.length > 0), limitMs);
      const failure = nodes.flatMap((node) => node.failures)[0];
      if (failure) throw failure;
      if (!reached) fail(`not reached in ${limitMs} ms of virtual time:\n${describeNodes(nodes)}`);
    },
    status: (index) => driver(index).services.status(),
    settled: (index) => swarm.status(index).settledPayments,
    stream(index, from) {
      const blocks: SettledBlock[] = [];
      const controller = new AbortController();
      const read = async () => {
        for await (const block of driver(index).services.settlements(from, controller.signal)) blocks.push(block);
      };
      void read();
      return { blocks, stop: () => controller.abort() };
    },
  };
  return swarm;
}

/** Creates a swarm and starts all its nodes. Use `createSwarm` if a callback in the options needs the swarm. */
export async function startSwarm(options: SwarmOptions): Promise<Swarm> {
  const swarm = createSwarm(options);
  await swarm.startAll();
  return swarm;
}

/** Runs virtual time until the work is done: starting takes time if the disk is slow or execution yields. */
async function runUntilDone(world: SimWorld, work: Promise<void>): Promise<void> {
  let done = false;
  let failed: unknown;
  work.then(
    () => {
      done = true;
    },
    (error: unknown) => {
      failed = error;
      done = true;
    },
  );
  await world.until(() => done, 60_000);
  if (failed) throw failed;
}

function describeNodes(nodes: readonly Node[]): string {
  return nodes
    .map((node, i) => {
      if (!node.driver) return `node ${i}: down`;
      const { view, finalizedHeight, executedHeight, settledHeight, notReady, leader } = node.driver.services.status();
      const last = node.events.slice(-8).map((event) => JSON.stringify(event));
      return `node ${i}: view ${view} (leader ${leader}) final ${finalizedHeight} executed ${executedHeight} settled ${settledHeight} ${notReady}\n  ${last.join("\n  ")}`;
    })
    .join("\n");
}

interface Keys {
  readonly members: readonly Signers[];
  readonly learners: readonly Signers[];
  readonly institutions: readonly Ed25519Signer[];
  readonly governor: Ed25519Signer;
  readonly delegate: Ed25519Signer;
}

/** Its late payments are rejected, also with the option `nextDay`. */
export const punctualBank = 3;

/** Rounds down, so that signing a proposal again gives the same bytes. */
const wholeDays = (ms: number) => Math.max(0, ms - (ms % 86_400_000));

function genesisOf(options: SwarmOptions, keys: Keys, start: number): GenesisDocument {
  const { members, learners, institutions, governor, delegate } = keys;
  const limits = [{ currency: "EUR", perPaymentLimit: openingBalance }];
  const main = institutions.map((_, i) => ({
    institution: `QSW${"ABCDE"[i]}DEFFXXX`,
    currency: "EUR",
    openingBalance,
  }));
  const second = { name: "second", openingBalance: 1_000, confirmInstant: true, queue: true };
  const document: GenesisDocument = {
    chainName: "test",
    ...(options.faultModel ? { faultModel: options.faultModel } : {}),
    ...(options.requiredRegions ? { requiredRegions: options.requiredRegions } : {}),
    ...(options.roles && { roles: options.roles }),
    time: start,
    learners: learners.map(({ peer }, i) => ({ id: `learner-${i}`, peerKey: bytesToHex(peer.publicKey) })),
    ...inSites(
      members.map(({ bls, peer, seal }, i) => ({
        id: `seat-${i}`,
        power: options.powers?.[i] ?? 1,
        region: options.regions?.[i] ?? regions[i % regions.length] ?? "eu-west",
        zones: [...(options.zones?.[i] ?? [])],
        blsKey: bytesToHex(bls.publicKey),
        peerKey: bytesToHex(peer.publicKey),
        proofOfPossession: bytesToHex(possessionOf({ bls, peer, seal })),
      })),
      options.governors ?? { threshold: 1, keys: [bytesToHex(governor.publicKey)] },
      options.sites,
    ),
    zones: [...new Set(options.zones?.flat() ?? [])],
    parameters: { idleInterval: defaultParameters.tickInterval, ...options.parameters },
    institutions: institutions.map((signer, i) => ({
      bic: `QSW${"ABCDE"[i]}DEFFXXX`,
      key: bytesToHex(signer.publicKey),
      ...(options.nextDay && i !== punctualBank && { controls: { latePayments: "next-day" } }),
      delegate: { key: bytesToHex(delegate.publicKey), limits, ...(options.pendingAccounts && { decides: true }) },
    })),
    accounts: options.pendingAccounts ? [...main, ...main.map((each) => ({ ...each, ...second }))] : main,
    ...options.genesis,
  };
  return options.amendGenesis?.(document) ?? document;
}
