/** Instant payments to a bank while a large file arrives there. */
import { expect } from "vitest";
import { paymentFile } from "../../testkit/bank/payments.ts";
import { newYork, stockholm } from "../../testkit/swarm/manifests.ts";
import { eventually } from "../../testkit/wait.ts";

interface Parties {
  /** Posts New York's file straight to a gateway. */
  readonly sendFile: (xml: string) => Promise<{ readonly status: number }>;
  /** Pays Stockholm, and resolves with the payment's status or the reason of its rejection. */
  readonly payInstantly: () => Promise<{ readonly uetr: string; readonly outcome: string }>;
  /** Returns the UETR of each payment that Stockholm has taken from its feed. */
  readonly delivered: () => readonly string[];
}

/** Rejects unless every instant payment settles, and these and the file's 8,000 are delivered once. Returns figures. */
export async function payDuringLargeFile({ sendFile, payInstantly, delivered }: Parties): Promise<string> {
  const file = paymentFile(newYork, stockholm, { count: 8_000, cents: 1 });
  const sent = new Set(file.uetrs);
  const durationsMs: number[] = [];
  let hasArrived = false;

  async function pay(): Promise<void> {
    const started = performance.now();
    const { uetr, outcome } = await payInstantly();
    durationsMs.push(Math.round(performance.now() - started));
    expect(outcome, `after payments of ${durationsMs.join(", ")} ms`).toBe("ACSC");
    sent.add(uetr);
  }
  async function keepPaying(): Promise<void> {
    while (!hasArrived) await pay();
  }
  async function deliverFile(): Promise<void> {
    try {
      expect((await sendFile(file.xml)).status).toBe(200);
      await eventually(() => expect(new Set(file.uetrs).difference(new Set(delivered())).size).toBe(0), 120_000);
    } finally {
      hasArrived = true;
    }
  }

  await pay();
  await Promise.all([deliverFile(), keepPaying(), keepPaying()]);
  // Its delivery comes after any repetition of the file's.
  await pay();
  await eventually(() => expect(sent.difference(new Set(delivered())).size).toBe(0));
  expect(delivered().filter((uetr) => sent.has(uetr)).length).toBe(sent.size);
  return `${durationsMs.length} instant payments, the slowest in ${Math.max(...durationsMs)} ms`;
}
