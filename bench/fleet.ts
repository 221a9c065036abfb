/** Starts this project for the benchmark: a new chain of four validator processes. */

import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { type Devnet, startDevnet } from "../devnet/devnet.ts";
import { createSecondKeys } from "../devnet/second-keys.ts";
import type { ValidatorSwarm } from "../operator/api/validator-swarm.ts";
import { delegateKey } from "../operator/objects/names.ts";
import { currencyOf } from "../protocol/ledger/accounts/currencies.ts";
import { benchmarkSwarm } from "./benchmark-swarm-spec.ts";
import type { LoadTarget } from "./load/generator-ipc-messages.ts";
import type { Chain, StartOptions } from "./system-under-test.ts";
import { verifyEntry } from "./verify-payment-settled.ts";

export interface BenchFleet extends Chain {
  readonly fleet: Devnet;
  /** Data directories by position of the seat. */
  readonly volumes: readonly string[];
}

export interface BenchFleetOptions extends StartOptions {
  /** Defaults to four seats, a thousand accounts and no gateway. */
  readonly swarm?: ValidatorSwarm;
  /** Connects members through the devnet's simulated links. */
  readonly linked?: boolean;
  /** Program to run instead of the validator's. */
  readonly program?: string;
  /** Gives all banks and their delegate ML-DSA keys. */
  readonly secondKeys?: boolean;
}

/** Entry point of the shipped validator with benchmark instrumentation. */
export const instrumentedValidator = join(import.meta.dirname, "instrumented-validator.ts");

/** Later builds call this function to measure this build; `peers/build/fleet-host-process.ts` says what must not change. */
export async function startBenchFleet(options: BenchFleetOptions): Promise<BenchFleet> {
  const { directory, portBase, signal, profile, linked = false, program } = options;
  const shipped = options.swarm ?? benchmarkSwarm("bench");
  const swarm = profile === undefined ? shipped : withProfiling(shipped, profile);
  const chainDirectory = mkdtempSync(join(directory, "chain-"));
  const validator = program ?? (profile === undefined ? undefined : instrumentedValidator);
  const programs = validator === undefined ? {} : { validator };
  const bics = swarm.spec.genesis.institutions.map(({ bic }) => bic);
  const started = await startDevnet(swarm, {
    portBase,
    directory: chainDirectory,
    direct: !linked,
    programs,
    signal,
    ...(options.secondKeys && { prepare: (cluster) => createSecondKeys(cluster, swarm.metadata.name, bics) }),
  });
  if (started.kind === "failed") throw new Error(`${started.reason} Logs: ${started.logs}`);
  const { devnet } = started;
  const { seats, layout, links } = devnet.view;
  let release = () => {};
  return {
    fleet: devnet,
    target: await targetOf(devnet),
    pids: () => seats.map(({ identity }) => devnet.pidOf(identity)),
    volumes: seats.map(({ identity }) => join(layout.volumes, identity)),
    async killLeader() {
      const status = await links[0]?.admin.getStatus({});
      const leader = seats.find(({ name }) => name === status?.leader);
      if (leader === undefined) throw new Error("no current leader");
      release = devnet.killAndHold([leader.identity]);
      return leader.name;
    },
    verifyEntry: (entry) => verifyEntry(devnet, entry),
    async close() {
      release();
      await devnet.close();
      rmSync(chainDirectory, { recursive: true, force: true });
    },
  };
}

function withProfiling(swarm: ValidatorSwarm, directory: string): ValidatorSwarm {
  const { podTemplate } = swarm.spec;
  mkdirSync(directory, { recursive: true });
  const profileEnv = { name: "PROFILE_DIRECTORY", value: resolve(directory) };
  return { ...swarm, spec: { ...swarm.spec, podTemplate: { ...podTemplate, env: [...podTemplate.env, profileEnv] } } };
}

async function targetOf(fleet: Devnet): Promise<LoadTarget> {
  const { links, endpoints } = fleet.view;
  const [first] = links;
  if (first === undefined) throw new Error("the swarm has no validators");
  const [directory, seeds] = await Promise.all([first.settlement.getDirectory({}), fleet.seeds()]);
  return {
    system: "validator-swarm",
    urls: endpoints.seats.map(({ rpc }) => rpc),
    chainId: Buffer.from(directory.chainId).toString("hex"),
    expiry: Date.now() + Number(directory.expiryWindow) / 2,
    settledBy: Number(directory.faultPower) + 1,
    institutions: directory.institutions.map(({ index, bic }) => ({ index, seed: seeds.get(bic) ?? "" })),
    delegate: seeds.get(delegateKey),
    accounts: directory.accounts.map(({ index, institution, currency }) => ({
      index,
      institution,
      code: isoNumeric(currency),
    })),
  };
}

function isoNumeric(currency: string): number {
  const found = currencyOf(currency);
  if (found === undefined) throw new Error(`${currency} is no ISO 4217 currency`);
  return found.numeric;
}
