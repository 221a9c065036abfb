/**
 * Single-flight DNS lookups. Node resolves two names at a time and cannot cancel a lookup, while connections time out
 * and retry. If each retry started a new lookup, two lost hosts with unresolvable names would block all other lookups
 * for the whole outage.
 */
import dns, { type LookupAddress, type LookupOptions } from "node:dns";
import { isIP, type LookupFunction } from "node:net";
import { createMutex } from "../async/mutex.ts";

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

const askSystem = (name: string, options: LookupOptions) =>
  new Promise<LookupAddress[]>((resolve, reject) => {
    dns.lookup(name, { ...options, all: true }, (error, found) => (error ? reject(error) : resolve(found)));
  });

/** Takes no thread, but knows neither /etc/hosts nor search domains. Returns nothing on failure. */
async function askNameServers(name: string): Promise<LookupAddress[]> {
  const answers = await Promise.allSettled([dns.promises.resolve4(name), dns.promises.resolve6(name)]);
  return answers
    .flatMap((each) => (each.status === "fulfilled" ? each.value : []))
    .map((address) => ({ address, family: isIP(address) }));
}

const externalLookups = createMutex();
const maxQueuedMs = 250;

/**
 * Another site may publish names whose servers never answer. So names outside the cluster share one of Node's two
 * threads, and one that waits for it is also resolved without a thread.
 */
function lookUpExternal(name: string, options: LookupOptions): Promise<LookupAddress[]> {
  const { promise, resolve, reject } = Promise.withResolvers<LookupAddress[]>();
  let found: LookupAddress[] = [];
  const bypass = setTimeout(async () => {
    found = await askNameServers(name);
    if (found.length > 0) resolve(found);
  }, maxQueuedMs);
  void externalLookups(async () => {
    clearTimeout(bypass);
    if (found.length === 0) await askSystem(name, options).then(resolve, reject);
  });
  return promise;
}

function startLookup(name: string, options: LookupOptions): Promise<LookupAddress[]> {
  const answer =
    name.endsWith(".svc") || name === "localhost" ? askSystem(name, options) : lookUpExternal(name, options);
  const forget = () => void inFlight.delete(name);
  answer.then(forget, forget);
  inFlight.set(name, answer);
  return answer;
}
