/** Four validators and gateways configured as in images, with mutual TLS on every externally reachable port. */
import { type ChildProcess, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { openSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { type Client, createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { seedSigner } from "../../../lib/keys/signer.ts";
import { type Authority, type Issued, issueCertificate, makeAuthority } from "../../../lib/testing/certificates.ts";
import { withScaledTimeout } from "../../../lib/testing/cpu-speed-clock.ts";
import { canonicalJson, genesisSchema } from "../../../protocol/ledger/genesis.ts";
import { AdminService, SettlementService } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { bundleInto } from "../../../tools/image/bundle.ts";

export const banks = { payer: "QSWADEFFXXX", payee: "QSWDSESSXXX", attacker: "QSWBUS33XXX" } as const;
/** Cents in each bank's account. */
export const openingBalance = 1_000_000_000_000;

/** Ports and certificates that a program on this machine needs to call the swarm, or to attack it. */
export interface Target {
  /** Ports on the loopback address. */
  readonly validators: readonly { readonly p2p: number; readonly rpc: number; readonly metrics: number }[];
  readonly gateway: { readonly clients: number; readonly grpc: number; readonly metrics: number };
  /** PEM. */
  readonly ca: string;
  readonly certificates: Readonly<Record<keyof typeof banks | "stranger", Issued>>;
}

/** A gateway of the swarm; all have the same keys. */
export interface GatewayProcess {
  /** Port for clients. */
  readonly clients: number;
  /** Ends the gateway, by default like a machine failure; resolves when it is gone. */
  readonly kill: (signal?: NodeJS.Signals) => Promise<void>;
  /** Resolves when the gateway can serve clients. */
  readonly start: () => Promise<void>;
  /** Kills the gateway and starts it without its records. */
  readonly replaceVolume: () => Promise<void>;
}

/** Validators that have their genesis document. */
export interface Founded {
  /** Canonical JSON. */
  readonly genesis: string;
  readonly urls: readonly string[];
  /** PEM files of a certificate with every role. */
  readonly tls: { readonly cert: string; readonly key: string; readonly ca: string };
}

export interface Swarm extends Founded {
  readonly admins: readonly Client<typeof AdminService>[];
  /** Names the first gateway. */
  readonly target: Target;
  readonly gateways: readonly GatewayProcess[];
  readonly validators: readonly Client<typeof SettlementService>[];
  /** Returns the index of the current view's leader. */
  readonly leader: () => Promise<number>;
  /** Ends a validator with SIGKILL. Returns the function that starts it again. */
  readonly killValidator: (index: number) => Promise<() => Promise<void>>;
  /** Resolves when every process has ended. */
  readonly close: () => Promise<void>;
}

const seats = ["eu-west-0", "us-east-0", "ap-south-0", "eu-north-0"];
const startTimeoutMs = 60_000;
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
export const seedOf = (bic: string) => createHash("sha256").update(bic).digest();

/** Resolves when the process is gone: at once, if an attack has already ended it. */
export async function stopProcess(process: ChildProcess, signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
  if (process.exitCode !== null || process.signalCode !== null) return;
  const ended = once(process, "exit");
  process.kill(signal);
  await ended;
}

/** Owner of the key that signs single payments: each bank, or their delegate. */
type Signing = "banks" | "delegate";

interface Overrides {
  /** Fields of every validator's configuration, and of genesis. */
  readonly validator?: object;
  readonly genesis?: object;
  /** Runs before the validators have to be ready. */
  readonly onFounded?: (swarm: Founded) => Promise<void>;
  /** Additional environment variables of every process. */
  readonly env?: Readonly<Record<string, string>>;
  /** Local and rolling consensus parameters of every validator. */
  readonly parameters?: object;
  /** Fields of the accounts in genesis, by BIC. */
  readonly accounts?: Readonly<Record<string, object>>;
  /** Returns the URLs of a bank's webhook at the gateway with this index. */
  readonly webhook?: (bic: string, gateway: number) => object | undefined;
  /** Returns a bank's screening hook at the gateway with this index. */
  readonly screening?: Overrides["webhook"];
  /** Returns the configuration of the gateway with this index, given the default one. */
  readonly gateway?: (config: { readonly institutions: readonly { bic: string }[] }, index: number) => object;
  /** Issues all certificates. Default: a new one. */
  readonly authority?: Authority;
}

/** Resolves when payments can be sent; when it rejects, it has ended every process. */
export async function startSwarm(
  directory: string,
  portBase: number,
  signing: readonly Signing[] = ["banks"],
  overrides: Overrides = {},
): Promise<Swarm> {
  const processes: ChildProcess[] = [];
  const close = async () => {
    await Promise.all(processes.map((process) => stopProcess(process)));
  };
  try {
    return { ...(await launchProcesses(processes, directory, portBase, signing, overrides)), close };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Adds every process that it starts to `processes` at once. */
async function launchProcesses(
  processes: ChildProcess[],
  directory: string,
  portBase: number,
  signing: readonly Signing[],
  { env, parameters, accounts: settings, webhook, screening, authority: given, ...more }: Overrides,
): Promise<Omit<Swarm, "close">> {
  await bundleInto(directory, ["validator", "gateway"]);
  const authority = given ?? (await makeAuthority());
  const validators = seats.map((_, i) => ({
    p2p: portBase + 3 * i,
    rpc: portBase + 3 * i + 1,
    metrics: portBase + 3 * i + 2,
  }));
  const gatewayPorts = signing.map((_, i) => {
    const clients = portBase + 3 * seats.length + 3 * i;
    return { clients, metrics: clients + 1, grpc: clients + 2 };
  });
  const own = await issueCertificate(authority, "CN=swarm");
  const tls = writeTls(directory, authority, own);

  processes.push(...seats.map((seat, i) => spawnProgram(directory, "validator", seat, validatorConfig(seat, i), env)));
  const admins = validators.map(({ rpc }) => createClient(AdminService, transportTo(rpc)));
  const identities = await withScaledTimeout(
    startTimeoutMs,
    () => `the validators do not answer: ${directory}`,
    Promise.all(admins.map((admin) => retryUntilSuccess(() => admin.getIdentity({})))),
  );
  const accounts = Object.values(banks).map((institution) => ({
    institution,
    currency: "EUR",
    openingBalance,
    ...settings?.[institution],
  }));
  const genesis = {
    chainName: "attacks",
    time: Date.now(),
    members: identities.map(({ blsKey, peerKey, proofOfPossession }, i) => ({
      id: seats[i],
      power: 1,
      region: seats[i]?.slice(0, -2),
      zones: [],
      blsKey: hex(blsKey),
      peerKey: hex(peerKey),
      proofOfPossession: hex(proofOfPossession),
    })),
    parameters: {},
    governance: { threshold: 1, keys: [hex(seedSigner(seedOf("governance")).publicKey)] },
    institutions: Object.values(banks).map((bic) => ({
      bic,
      key: hex(seedSigner(seedOf(bic)).publicKey),
      certificateSubject: `CN=${bic}`,
      delegate: {
        key: hex(seedSigner(seedOf("delegate")).publicKey),
        limits: [{ currency: "EUR", perPaymentLimit: 100_000 }],
        decides: true,
      },
    })),
    accounts,
    ...more.genesis,
  };
  await Promise.all(admins.map((admin) => admin.provideGenesis({ genesis: Buffer.from(canonicalJson(genesis)) })));

  const urls = validators.map(({ rpc }) => `https://127.0.0.1:${rpc}`);
  const founded = { genesis: canonicalJson(genesisSchema.parse(genesis)), urls, tls };
  await more.onFounded?.(founded);

  const gateways = gatewayPorts.map(gatewayOf);
  await Promise.all([...validators.map(waitUntilReady), ...gateways.map(({ start }) => start())]);

  const [payer, payee, attacker, stranger] = await Promise.all(
    [...Object.values(banks), "stranger"].map((name) => issueCertificate(authority, `CN=${name}`)),
  );
  return {
    ...founded,
    admins,
    target: {
      validators,
      gateway: gatewayPorts[0]!,
      ca: authority.cert,
      certificates: { payer: payer!, payee: payee!, attacker: attacker!, stranger: stranger! },
    },
    gateways,
    leader: async () => seats.indexOf((await admins[0]!.getStatus({})).leader),
    async killValidator(i) {
      await stopProcess(processes[i]!, "SIGKILL");
      return () => {
        processes[i] = spawnProgram(directory, "validator", seats[i]!, validatorConfig(seats[i]!, i), env);
        return waitUntilReady(validators[i]!);
      };
    },
    validators: validators.map(({ rpc }) => createClient(SettlementService, transportTo(rpc))),
  };

  function waitUntilReady({ metrics }: { readonly metrics: number }): Promise<void> {
    const probe = async () => {
      if (!(await fetch(`http://127.0.0.1:${metrics}/readyz`)).ok) throw new Error("not yet");
    };
    return withScaledTimeout(
      startTimeoutMs,
      () => `not every process is ready: ${directory}`,
      retryUntilSuccess(probe),
    );
  }

  function gatewayOf(ports: Target["gateway"], i: number): GatewayProcess {
    const name = i === 0 ? "gateway" : `gateway-${i}`;
    let process: ChildProcess | undefined;
    return {
      clients: ports.clients,
      async kill(signal = "SIGKILL") {
        if (process !== undefined) await stopProcess(process, signal);
      },
      async replaceVolume() {
        await this.kill();
        rmSync(join(directory, name), { recursive: true });
        await this.start();
      },
      start() {
        const config = gatewayConfig(name, ports, i);
        process = spawnProgram(directory, "gateway", name, more.gateway?.(config, i) ?? config, env);
        processes.push(process);
        return waitUntilReady(ports);
      },
    };
  }

  function validatorConfig(seat: string, i: number): object {
    const addressOf = ({ p2p }: { p2p: number }) => `/ip4/127.0.0.1/tcp/${p2p}`;
    const { rpc, metrics } = validators[i]!;
    const { ca: clientCa, ...serverTls } = tls;
    return {
      ...more.validator,
      seat,
      parameters,
      dataDir: join(directory, seat),
      p2p: { listen: [addressOf(validators[i]!)] },
      peers: seats.flatMap((other, at) => (at === i ? [] : [{ seat: other, addresses: [addressOf(validators[at]!)] }])),
      rpc: {
        host: "127.0.0.1",
        port: rpc,
        tls: { ...serverTls, clientCa, operators: ["CN=swarm"], gateways: ["CN=swarm"], archivers: ["CN=swarm"] },
      },
      metrics: { host: "127.0.0.1", port: metrics },
    };
  }

  function gatewayConfig(name: string, { clients, grpc, metrics }: Target["gateway"], index: number) {
    const delegateKeyFile = join(directory, "delegate.hex");
    writeFileSync(delegateKeyFile, hex(seedOf("delegate")));
    const institutions = Object.values(banks).map((bic) => {
      const keyFile = join(directory, `${bic}.hex`);
      writeFileSync(keyFile, hex(seedOf(bic)));
      const [urls, secretFile] = [webhook?.(bic, index), join(directory, `${bic}.webhook`)];
      writeFileSync(secretFile, `whsec_${seedOf(secretFile).toString("base64")}`);
      return { bic, keyFile, webhook: urls && { ...urls, secretFile }, screening: screening?.(bic, index) };
    });
    return {
      listen: { port: clients, grpcPort: grpc, tls },
      metrics: { port: metrics },
      validators: seats.map((seat, i) => ({ seat, url: `https://127.0.0.1:${validators[i]!.rpc}` })),
      validatorTls: tls,
      institutions,
      ...(signing[index] === "delegate" && { delegateKeyFile }),
      dataDir: join(directory, name),
    };
  }

  function transportTo(rpc: number) {
    const nodeOptions = { ca: authority.cert, ...own };
    return createConnectTransport({ baseUrl: `https://127.0.0.1:${rpc}`, httpVersion: "2", nodeOptions });
  }
}

function writeTls(directory: string, authority: Authority, own: Issued) {
  const files = { ca: join(directory, "ca.crt"), cert: join(directory, "tls.crt"), key: join(directory, "tls.key") };
  writeFileSync(files.ca, authority.cert);
  writeFileSync(files.cert, own.cert);
  writeFileSync(files.key, own.key);
  return files;
}

export function spawnProgram(
  directory: string,
  program: string,
  name: string,
  config: object,
  env = {},
  args: readonly string[] = [],
): ChildProcess {
  const file = join(directory, `${name}.json`);
  writeFileSync(file, JSON.stringify(config));
  const log = openSync(join(directory, `${name}.log`), "a");
  return spawn(process.execPath, [join(directory, `${program}.mjs`), ...args, "--config", file], {
    stdio: ["ignore", log, log],
    env: { ...process.env, ...env },
  });
}

async function retryUntilSuccess<Value>(attempt: () => Promise<Value>): Promise<Value> {
  for (;;) {
    try {
      return await attempt();
    } catch {
      // The process is still starting; the caller limits the time.
      await delay(100);
    }
  }
}
