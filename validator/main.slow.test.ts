/** Runs real validator processes on real ports, from empty volumes to settled payments, through kill -9 and back. */
import { hash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { Code, ConnectError } from "@connectrpc/connect";
import { bytesToHex } from "@noble/hashes/utils.js";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { publicWrappingKeys, wrappingKeyId } from "../lib/keys/wrapping.ts";
import { findFreePort, listenLocally } from "../lib/testing/free-port.ts";
import { type ProgramProcess, startProgram } from "../lib/testing/program-process.ts";
import { sharedFolder } from "../lib/testing/temporary-folder.ts";
import { messageIdHash } from "../protocol/codec/payment-message.ts";
import { digest } from "../protocol/consensus/types.ts";
import { verifyChallenge } from "../protocol/crypto/peer-key-challenge.ts";
import { canonicalJson } from "../protocol/ledger/canonical-json.ts";
import { SubmitResponse_Outcome as Outcome } from "../protocol/proto/validator/v1/validator_pb.js";
import { reservePorts } from "../testkit/swarm/ports.ts";
import { bundleInto } from "../tools/image/bundle.ts";
import { createMessages, signerNamed } from "./driver/testing/payment-messages.ts";
import { allInstitutions } from "./rpc/services/settlement.ts";
import { createClients } from "./rpc/testing/servers.ts";
import { createNodeDisk } from "./storage/file-system-disk.ts";
import { keyFiles, loadSecret } from "./storage/key-files.ts";
import { volumeFormats } from "./storage/volume-format.ts";

const directory = sharedFolder();
const running = new Set<ProgramProcess>();
/** The processes run from a bundle, as in images, because dozens of them then start in half the time. */
beforeAll(() => bundleInto(directory, ["validator"]));

function launch(name: string, config: object): ProgramProcess {
  const file = join(directory, `${name}.json`);
  writeFileSync(file, JSON.stringify(config));
  const seat = startProgram([join(directory, "validator.mjs"), "--config", file]);
  running.add(seat);
  return seat;
}

async function killRunningSeats(): Promise<void> {
  await Promise.all([...running].map((seat) => seat.kill("SIGKILL")));
}

function standaloneConfig(dataDir: string, ports: readonly number[] = [0, 0, 0]): object {
  return {
    seat: "one",
    dataDir: join(directory, dataDir),
    p2p: { listen: [`/ip4/127.0.0.1/tcp/${ports[0]}`] },
    rpc: { host: "127.0.0.1", port: ports[1] },
    metrics: { host: "127.0.0.1", port: ports[2] },
  };
}

const institutions = ["BANKDEFFXXX", "BANKFRPPXXX"].map((bic) => ({ bic, signer: signerNamed(bic) }));
const governor = signerNamed("governance");

interface SeatClient extends Pick<ReturnType<typeof createClients>, "admin"> {
  readonly name: string;
}

/** Asks the seats who they are, and returns the genesis document of their chain. */
async function genesisOf(seats: readonly SeatClient[]): Promise<Uint8Array> {
  const members = seats.map(async ({ name, admin }) => {
    const { blsKey, peerKey, proofOfPossession } = await admin.getIdentity({});
    return {
      id: name,
      power: 1,
      region: name.slice(0, -2),
      zones: [],
      blsKey: bytesToHex(blsKey),
      peerKey: bytesToHex(peerKey),
      proofOfPossession: bytesToHex(proofOfPossession),
    };
  });
  const document = {
    chainName: "test",
    time: Date.now(),
    members: await Promise.all(members),
    parameters: {},
    governance: { threshold: 1, keys: [bytesToHex(governor.publicKey)] },
    institutions: institutions.map(({ bic, signer }) => ({ bic, key: bytesToHex(signer.publicKey) })),
    accounts: institutions.map(({ bic }) => ({ institution: bic, currency: "EUR", openingBalance: 1_000_000 })),
  };
  return Buffer.from(canonicalJson(document));
}

function signedMessage(chainId: string, id: string, payments: number): Uint8Array {
  const signers = institutions.map(({ signer }) => signer);
  const messages = createMessages({
    chainId: digest(chainId),
    institutions: signers,
    delegate: governor,
    wall: Date.now,
  });
  return messages.message({ id, payments });
}

describe("the wrapping key", () => {
  afterEach(killRunningSeats);

  test("without it the process exits with 10, and through rotations it keeps its identity", async () => {
    const wrappingKeyFile = join(directory, "wrapping.key");
    const start = () => launch("wrapped", { ...standaloneConfig("wrapped"), wrappingKeyFile });
    const [first, second] = [hash("sha256", "first"), hash("sha256", "second")];
    expect(await start().ended).toBe(10);
    expect(existsSync(join(directory, "wrapped", "identity"))).toBe(false);

    writeFileSync(wrappingKeyFile, first);
    const { blsKey } = await start().logged("waiting-for-genesis");
    await killRunningSeats();

    writeFileSync(wrappingKeyFile, second);
    const locked = start();
    expect(await locked.ended).toBe(10);
    expect((await locked.logged("wrapping-key-unusable"))["reason"]).toContain(wrappingKeyId(first));

    writeFileSync(`${wrappingKeyFile}.previous`, first);
    const rotated = start();
    expect(await rotated.logged("volume-keys-wrapped")).toMatchObject({ keyId: wrappingKeyId(second) });
    expect(await rotated.logged("waiting-for-genesis")).toMatchObject({ blsKey });

    // A running process follows a rotation too.
    const third = hash("sha256", "third");
    writeFileSync(`${wrappingKeyFile}.previous`, second);
    writeFileSync(wrappingKeyFile, third);
    expect(await rotated.logged("volume-keys-wrapped", 1)).toMatchObject({ keyId: wrappingKeyId(third) });
    await killRunningSeats();
    rmSync(`${wrappingKeyFile}.previous`);
    expect(await start().logged("waiting-for-genesis")).toMatchObject({ blsKey });
  }, 60_000);
});

describe("exit codes", () => {
  afterEach(killRunningSeats);

  test("4 when a port is taken", async () => {
    await using holder = createServer();
    const port = await listenLocally(holder);
    const seat = launch("taken", standaloneConfig("taken", [0, port, 0]));
    expect(await seat.ended).toBe(4);
    expect(await seat.logged("address-in-use")).toMatchObject({ level: "fatal" });
  });

  test("5 when the genesis document is wrong", async () => {
    const file = join(directory, "genesis-wrong.json");
    writeFileSync(file, "{}");
    const seat = launch("genesis", { ...standaloneConfig("genesis"), genesis: file });
    expect(await seat.ended).toBe(5);
    expect(existsSync(join(directory, "genesis", "genesis.json"))).toBe(false);
  });

  test("6 when another process runs on the volume, on whatever ports", async () => {
    const first = launch("first", standaloneConfig("shared"));
    await first.logged("waiting-for-genesis");
    const second = launch("second", standaloneConfig("shared"));
    expect(await second.ended).toBe(6);
    expect(await second.logged("volume-busy")).toMatchObject({ level: "fatal" });
    // The kernel releases the volume of a killed process.
    await first.kill("SIGKILL");
    await launch("third", standaloneConfig("shared")).logged("waiting-for-genesis");
  });

  test.each([volumeFormats.oldest - 1, volumeFormats.reads + 1])(
    "8 on a volume of format %i, which stays as it is",
    async (format) => {
      const name = `format-${format}`;
      const volume = join(directory, name);
      mkdirSync(volume);
      writeFileSync(join(volume, "format"), `${format}\n`);
      const seat = launch(name, standaloneConfig(name));
      expect(await seat.ended).toBe(8);
      expect(await seat.logged("volume-format-unsupported")).toMatchObject({ level: "fatal" });
      expect(readdirSync(volume)).toEqual(["format"]);
    },
  );
});

test("a genesis document that failed to be written is accepted on the next call", async () => {
  const port = await findFreePort();
  const seat = launch("unlucky", standaloneConfig("unlucky", [0, port, 0]));
  await seat.logged("waiting-for-genesis");
  const { admin } = createClients(`http://127.0.0.1:${port}`);
  const genesis = await genesisOf([{ name: "one", admin }]);
  // A folder is in the way of the file, so that writing fails as on a full disk.
  const obstacle = join(directory, "unlucky", "genesis.json.tmp");
  mkdirSync(obstacle);
  await expect(admin.provideGenesis({ genesis })).rejects.toThrow();
  rmSync(obstacle, { recursive: true });
  const { chainId } = await admin.provideGenesis({ genesis });
  // It must not ask for the document again while it opens its volume.
  expect((await admin.getStatus({})).role).toMatch(/^(starting|validator)$/);
  expect(hash("sha256", readFileSync(join(directory, "unlucky", "genesis.json")))).toBe(bytesToHex(chainId));
  await seat.kill("SIGKILL");
});

describe("four seats", async () => {
  const reserved = await reservePorts();
  const names = ["eu-west-0", "us-east-0", "ap-south-0", "eu-north-0"] as const;
  const seats: ProgramProcess[] = [];
  let ports: number[] = [];
  let genesis: Uint8Array;
  let chainId: string;

  const config = (index: number): object => ({
    ...standaloneConfig(names[index] ?? "", ports.slice(3 * index, 3 * index + 3)),
    seat: names[index],
    peers: names
      .map((seat, i) => ({ seat, addresses: [`/ip4/127.0.0.1/tcp/${ports[3 * i]}`] }))
      .filter((_, i) => i !== index),
    unreachableAfterMs: 2_000,
  });
  const start = (index: number): ProgramProcess => {
    const seat = launch(names[index] ?? "", config(index));
    seats[index] = seat;
    return seat;
  };
  const at = (index: number) => createClients(`http://127.0.0.1:${ports[3 * index + 1]}`);
  const text = async (index: number, path: string): Promise<string> =>
    (await fetch(`http://127.0.0.1:${ports[3 * index + 2]}${path}`)).text();
  const ready = (index: number) => expect.poll(() => text(index, "/readyz").catch(String)).toBe("ready\n");

  /** Submits at one seat and waits until another has settled the message. */
  async function settle(from: number, to: number, id: string, payments = 3): Promise<number> {
    const answer = await at(from).settlement.submit({ message: signedMessage(chainId, id, payments) });
    expect(answer).toMatchObject({ outcome: Outcome.ACCEPTED, reason: "" });
    const idHash = Buffer.from(messageIdHash(id));
    for await (const block of at(to).settlement.watchSettlements({ fromHeight: 1n, institution: allInstitutions }))
      for (const outcome of block.messages) if (idHash.equals(outcome.messageIdHash)) return outcome.settled;
    return -1;
  }

  beforeAll(async () => {
    // Below the range that the system assigns by itself, so that a restarted seat finds its ports free.
    ports = Array.from({ length: 12 }, (_, i) => reserved.base + i);
    await Promise.all(names.map((_, index) => start(index).logged("waiting-for-genesis")));
    genesis = await genesisOf(names.map((name, index) => ({ name, admin: at(index).admin })));
    const taken = await Promise.all(names.map((_, index) => at(index).admin.provideGenesis({ genesis })));
    chainId = bytesToHex(taken[0]?.chainId ?? new Uint8Array());
  });

  afterAll(() => killRunningSeats().finally(reserved.release));

  test("become ready once they reach each other", async () => {
    await Promise.all(names.map((_, index) => ready(index)));
  });

  test("settle what any of them accepts", async () => {
    expect(await settle(0, 3, "first", 1_000)).toBe(1_000);
    expect(await settle(2, 1, "second")).toBe(3);
    const status = await at(0).admin.getStatus({});
    expect(status).toMatchObject({ seat: names[0], role: "validator", voting: true, notReady: "" });
    const connected = status.peers.filter((peer) => peer.connected).map(({ seat }) => seat);
    expect(connected.sort()).toEqual(names.slice(1).sort());
  });

  test("the same genesis again is no error, another one is refused", async () => {
    expect(bytesToHex((await at(1).admin.provideGenesis({ genesis })).chainId)).toBe(chainId);
    const other = await at(1)
      .admin.provideGenesis({ genesis: Buffer.from("{}") })
      .then(() => undefined, ConnectError.from);
    expect(other?.code).toBe(Code.FailedPrecondition);
  });

  test("metrics follow the events", async () => {
    await expect.poll(() => text(0, "/metrics")).toMatch(/peer_rtt_seconds\{.*peer="us-east-0".*\} /);
    const metrics = await text(0, "/metrics");
    const value = (name: string): number =>
      metrics
        .split("\n")
        .filter((line) => line.startsWith(`${name}{`) || line.startsWith(`${name} `))
        .reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
    for (const name of [
      "consensus_blocks_total",
      "consensus_votes_total",
      "consensus_height",
      "consensus_view",
      "batch_bytes_total",
      "stage_seconds_total",
      "settlement_latency_seconds_count",
      "finality_latency_seconds_count",
      "consensus_round_duration_seconds_count",
      "ingress_messages_total",
      "ledger_payments_total",
    ])
      expect(value(name), name).toBeGreaterThan(0);
  });

  test("kill -9 of one: the others continue and report one partition; it recovers to the same state", async () => {
    expect(await seats[3]?.kill("SIGKILL")).toBe("SIGKILL");
    expect(await settle(0, 1, "while one is dead")).toBe(3);
    // On a busy machine the member may also have been silent earlier, and was heard again in between.
    const transitions = () =>
      seats[0]?.lines.flatMap(({ event, peer }) =>
        peer === names[3] && /^peer-(un)?reachable$/.test(`${event}`) ? [event] : [],
      ) ?? [];
    await expect.poll(() => transitions().at(-1)).toBe("peer-unreachable");
    expect(transitions()).toEqual(
      transitions().map((_, index) => (index % 2 === 0 ? "peer-unreachable" : "peer-reachable")),
    );
    const silences = Math.ceil(transitions().length / 2);
    await expect
      .poll(() => text(0, "/metrics"))
      .toMatch(new RegExp(`network_partition_events_total\\{.*peer="eu-north-0".*\\} ${silences}\n`));

    await start(3).logged("chain-started");
    await ready(3);
    expect(await settle(3, 3, "after its return")).toBe(3);
    await expect
      .poll(async () => {
        const all = await Promise.all(names.map((_, index) => at(index).admin.getStatus({})));
        return new Set(all.map(({ executedHeight, stateRoot }) => `${executedHeight} ${bytesToHex(stateRoot)}`)).size;
      })
      .toBe(1);
  });

  test("SIGTERM ends all in order with 0, and nothing secret or private was logged", async () => {
    expect(await Promise.all(seats.map((seat) => seat.kill()))).toEqual([0, 0, 0, 0]);
    const errors = seats.flatMap((seat) => seat.lines.filter(({ level }) => level === "error" || level === "fatal"));
    // The only error is the refusal of the other document above, which is intended.
    expect(errors.map(({ event }) => event)).toEqual(["genesis-refused"]);

    const logs = seats.map((seat) => JSON.stringify(seat.lines) + seat.stderr()).join();
    for (const name of names)
      for (const file of Object.values(keyFiles)) {
        const volume = join(directory, name);
        const key = await loadSecret(createNodeDisk(volume), join(volume, file), publicWrappingKeys);
        if (key.kind === "fault") throw new Error(key.fault.message);
        const secret = Buffer.from(key.secret);
        // No 16 consecutive bytes of the key may occur in a log.
        for (let at = 0; at + 16 <= secret.length; at++) {
          const part = secret.subarray(at, at + 16);
          if (part.some((byte) => byte !== 0)) expect(logs).not.toContain(part.toString("hex"));
        }
      }
  });

  test("a restarted validator without peers still reports its height, which an alert compares", async () => {
    const seat = start(3);
    await seat.logged("chain-started");
    await expect.poll(() => text(3, "/metrics")).toMatch(/^consensus_height\{.*state="settled".*\} [1-9]/m);
    expect(await seat.kill()).toBe(0);
  });

  test("a validator that starts with a damaged log is retired, and exposes that for an alert", async () => {
    const folder = join(directory, names[3], "log");
    const file = join(folder, readdirSync(folder)[0]!);
    writeFileSync(file, readFileSync(file).fill(0xff, 20, 24));
    const seat = start(3);
    expect(await seat.logged("storage-corrupt")).toMatchObject({ file, offset: 0 });
    expect(await at(3).admin.getStatus({})).toMatchObject({ role: "retired", storageCorrupt: true });
    await expect.poll(() => text(3, "/metrics")).toMatch(/^storage_corrupt\{.*\} 1$/m);
    expect(await seat.kill()).toBe(0);
  }, 30_000);

  test("a validator without its signing record is retired: it signs nothing and reports its identity", async () => {
    rmSync(join(directory, names[0], "log"), { recursive: true });
    const seat = start(0);
    expect(await seat.logged("volume-fault")).toMatchObject({ level: "fatal" });
    await seat.logged("started");
    expect(await at(0).admin.getStatus({})).toMatchObject({ role: "retired", voting: false });
    const challenge = new Uint8Array(32).fill(5);
    const identity = await at(0).admin.getIdentity({ challenge });
    expect(verifyChallenge(identity, challenge, identity.signature)).toBe(true);
    expect(verifyChallenge(identity, challenge.with(0, 6), identity.signature)).toBe(false);
    expect(await seat.kill()).toBe(0);
  });

  test("a validator with a stale signing record is retired too, and exposes that for an alert", async () => {
    writeFileSync(join(directory, names[2], "identity", "outdated"), "an old copy");
    const seat = start(2);
    expect(await seat.logged("volume-fault")).toMatchObject({ level: "fatal", fault: "outdated" });
    expect(await at(2).admin.getStatus({})).toMatchObject({ role: "retired", voting: false });
    await expect.poll(() => text(2, "/metrics")).toMatch(/^signing_record_outdated\{.*\} 1$/m);
    expect(await seat.kill()).toBe(0);
  }, 30_000);

  test("3 when the keys are missing too: there is no identity to report", async () => {
    mkdirSync(join(directory, names[1], "log"), { recursive: true });
    rmSync(join(directory, names[1], "identity", "peer.key"));
    const seat = start(1);
    expect(await seat.ended).toBe(3);
  });
});
