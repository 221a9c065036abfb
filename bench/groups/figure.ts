/** The figure `groups`: what following the chain costs gateways and validators, with and without groups of gateways. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { bankName, groupUnit } from "../../protocol/gateway-groups.ts";
import type { Context } from "../options.ts";
import { measureAndReport } from "../report.ts";
import type { Turn, Values } from "../turns.ts";
import { banks, bics, bicsOfGroup, groups } from "./blocks.ts";
import type { Answer, Follower, Order } from "./main.ts";

const seats = 4;
const intervalMs = 100;
/** Payments in a block. */
const sizes = [10_000, 1_000, 100];

function startProcess(stack: DisposableStack, signal: AbortSignal) {
  const child = fork(join(import.meta.dirname, "main.ts"), { signal });
  stack.defer(() => child.connected && child.disconnect());
  const ended = once(child, "exit").then(() => Promise.reject(new Error("a process of the figure has ended")));
  ended.catch(() => {});
  return async (order: Order): Promise<Answer> => {
    child.send(order);
    return (await Promise.race([once(child, "message"), ended]))[0];
  };
}

/** Only the first gateway follows all validators, and only the first validator serves all gateways. Those two are measured. */
async function measure({ signal, measureMs, warmupMs }: Context, gateways: readonly Follower[], tls: Follower["tls"]) {
  using stack = new DisposableStack();
  const validators = Array.from({ length: seats }, () => startProcess(stack, signal));
  const [gateway, others] = [startProcess(stack, signal), startProcess(stack, signal)];
  const urls = await Promise.all(validators.map(async (ask) => (await ask({ kind: "serve", tls })).url!));
  await gateway({ kind: "follow", urls, gateways: gateways.slice(0, 1) });
  await others({ kind: "follow", urls: urls.slice(0, 1), gateways: gateways.slice(1) });

  let height = 0;
  async function stream(payments: number, durationMs: number): Promise<Values> {
    const count = Math.ceil(durationMs / intervalMs);
    const first = height + 1;
    height += count;
    await Promise.all(validators.map((ask) => ask({ kind: "prepare", first, last: height, payments })));
    const usage = () => Promise.all([gateway({ kind: "usage" }), validators[0]!({ kind: "usage" })]);
    const before = await usage();
    await Promise.all(validators.map((ask) => ask({ kind: "settle", height, intervalMs })));
    await Promise.all([gateway, others].map((ask) => ask({ kind: "reach", height })));
    const after = await usage();
    const each = (at: 0 | 1, name: "microseconds" | "bytesRead") =>
      (after[at][name] - before[at][name]) / (count * payments);
    return {
      "gateway: µs a payment": each(0, "microseconds"),
      "gateway: bytes a payment": each(0, "bytesRead"),
      "validator: µs a payment": each(1, "microseconds"),
    };
  }
  await stream(sizes[0]!, warmupMs);
  const results: Record<string, Values> = {};
  for (const payments of sizes) results[`blocks of ${payments}`] = await stream(payments, measureMs);
  return results;
}

export async function measureGroups(context: Context): Promise<void> {
  const authority = await makeAuthority();
  const issue = async (subject: string, names?: readonly string[]) => ({
    ...(await issueCertificate(authority, subject, names)),
    ca: authority.cert,
  });
  const server = await issue("CN=validator");
  const forAll: Follower = { bics, tls: await issue("CN=gateway") };
  const inGroups = await Array.fromAsync({ length: groups }, async (_, group): Promise<Follower> => {
    const own = bicsOfGroup(group);
    return { bics: own, tls: await issue(`OU=${groupUnit(String(group))},CN=gateway`, own.map(bankName)) };
  });
  const turnOf = (system: string, gateways: readonly Follower[]): Turn => ({
    system,
    run: (own) => measure(own, gateways, server),
  });
  await measureAndReport(context, [
    turnOf(`${groups} groups`, inGroups),
    turnOf(`${groups} for all`, Array(groups).fill(forAll)),
    turnOf("1 for all", [forAll]),
  ]);
  console.log(
    `${banks} banks, ${seats} validators, ${1_000 / intervalMs} blocks a second. A payment is any of the chain's.`,
  );
}
