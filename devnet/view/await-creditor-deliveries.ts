/** Reads from their feeds what the gateway delivered to the creditors' institutions. */
import { z } from "zod";
import type { SampleResult } from "./send-sample-payments.ts";

/** Number of settled payments to one institution, and how many of them its feed has. */
export interface Delivery {
  readonly institution: string;
  readonly expected: number;
  readonly delivered: number;
}

const entrySchema = z.object({ uetrs: z.array(z.string()), ids: z.array(z.string()).optional() });
const pageSchema = z.object({ entries: z.array(entrySchema), next: z.string() });

/** Returns the UETRs, or else the ids, of settled payments by receiving institution. */
export function expectedDeliveries(results: readonly SampleResult[]): ReadonlyMap<string, ReadonlySet<string>> {
  const expected = new Map<string, Set<string>>();
  for (const { payments, status } of results)
    payments.forEach(({ to }, i) => {
      const { status: outcome, uetr = "", paymentId = uetr } = status.payments[i] ?? {};
      if (outcome === "ACSC") expected.set(to, (expected.get(to) ?? new Set()).add(paymentId));
    });
  return expected;
}

/** Reads each institution's feed from its start until all payments are there or the time is over. */
export function awaitDeliveries(
  gatewayOf: (bic: string) => string,
  expected: ReadonlyMap<string, ReadonlySet<string>>,
  timeoutMs: number,
): Promise<readonly Delivery[]> {
  const signal = AbortSignal.timeout(timeoutMs);
  return Promise.all(
    [...expected].map(async ([institution, uetrs]) => {
      const delivered = await countDelivered(gatewayOf(institution), institution, uetrs, signal);
      return { institution, expected: uetrs.size, delivered };
    }),
  );
}

async function countDelivered(
  gateway: string,
  institution: string,
  uetrs: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<number> {
  const seen = new Set<string>();
  try {
    for (let from = "0"; seen.size < uetrs.size;) {
      const url = `${gateway}/institutions/${institution}/feed?from=${from}&wait=5`;
      const response = await fetch(url, { headers: { "x-institution": institution }, signal });
      if (!response.ok) break;
      const { entries, next } = pageSchema.parse(await response.json());
      for (const uetr of entries.flatMap((entry) => entry.ids ?? entry.uetrs)) if (uetrs.has(uetr)) seen.add(uetr);
      from = next;
    }
  } catch {
    // The time is over: return what was found so far.
  }
  return seen.size;
}
