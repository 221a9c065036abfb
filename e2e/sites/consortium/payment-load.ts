/** Banks that pay each other all the time, and check that every payment is settled and delivered. */
import { type BankClient, connectBank } from "../../../devnet/sites/bank-client.ts";
import { withScaledTimeout } from "../../../lib/testing/cpu-speed-clock.ts";
import type { Site } from "./consortium-site.ts";

/** Five payments a second, in all directions in turn. */
const intervalMs = 200;
const drainTimeoutMs = 90_000;

export function createLoad() {
  const clients = new Map<Site, BankClient>();
  const clientOf = (site: Site) => clients.get(site) ?? clients.set(site, connectBank(site)).get(site)!;
  /** Cents that each BIC has received, less those that it has paid. */
  const net = new Map<string, number>();

  async function pay(from: BankClient, to: BankClient, progress: (stage: string) => void): Promise<void> {
    progress("not accepted");
    const uetr = await from.pay(to.bic);
    progress(`${uetr} not settled`);
    if ((await from.report(uetr)) !== "ACSC") throw new Error(`${uetr} was rejected`);
    net.set(from.bic, (net.get(from.bic) ?? 0) - 100).set(to.bic, (net.get(to.bic) ?? 0) + 100);
    progress(`${uetr} not delivered`);
    await to.delivery(uetr);
  }

  /** Pays among the sites while `work` runs, at least once in each direction. Returns its result with the count. */
  async function during(sites: readonly Site[], work: () => Promise<string>): Promise<string> {
    const banks = sites.map(clientOf);
    const directions = banks.flatMap((from) => banks.filter((to) => to !== from).map((to) => [from, to] as const));
    const open = new Map<number, string>();
    const payments: Promise<unknown>[] = [];
    function payNext(): void {
      const number = payments.length;
      const [from, to] = directions[number % directions.length]!;
      const progress = (stage: unknown) => open.set(number, `${from.bic} to ${to.bic}: ${stage}`);
      payments.push(pay(from, to, progress).then(() => open.delete(number), progress));
    }
    const timer = setInterval(payNext, intervalMs);
    const result = await work().finally(() => clearInterval(timer));
    for (const _ of directions) payNext();
    const describe = () =>
      `${open.size} of ${payments.length} payments:\n${[...open.values()].slice(0, 12).join("\n")}`;
    await withScaledTimeout(drainTimeoutMs, describe, Promise.all(payments));
    if (open.size > 0) throw new Error(describe());
    return `${result}; ${payments.length} payments settled and delivered`;
  }

  return { during, net, close: () => [...clients.values()].map((client) => client.close()) };
}
