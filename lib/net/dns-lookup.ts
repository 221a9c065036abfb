/**
 * Single-flight DNS lookups. Node resolves two names at a time and cannot cancel a lookup, while connections time out
 * and retry. If each retry started a new lookup, two lost hosts with unresolvable names would block all other lookups
 * for the whole outage.
 */
import dns, { type LookupAddress, type LookupOptions } from "node:dns";
import type { LookupFunction } from "node:net";

const inFlight = new Map<string, Promise<LookupAddress[]>>();

/** Replaces Node's lookup. Concurrent callers for one name share the result. */
export const lookup: LookupFunction = (name, options, done) => {
  const answer = inFlight.get(name) ?? startLookup(name, options);
  answer.then(rotate).then(
    (found) => (options.all ? done(null, found) : done(null, found[0]?.address ?? "", found[0]?.family)),
    (error: NodeJS.ErrnoException) => done(error, []),
  );
};

/**
 * Begins at a random record. Node tries the next one only if TCP fails, so a first record that accepts connections and
 * leads nowhere, like a load balancer without a backend, would hide the others forever.
 */
function rotate(found: readonly LookupAddress[]): LookupAddress[] {
  const first = Math.floor(Math.random() * found.length);
  return [...found.slice(first), ...found.slice(0, first)];
}

function startLookup(name: string, options: LookupOptions): Promise<LookupAddress[]> {
  const answer = new Promise<LookupAddress[]>((resolve, reject) => {
    dns.lookup(name, { ...options, all: true }, (error, found) => (error ? reject(error) : resolve(found)));
  });
  const forget = () => void inFlight.delete(name);
  answer.then(forget, forget);
  inFlight.set(name, answer);
  return answer;
}
