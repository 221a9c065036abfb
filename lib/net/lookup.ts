/**
 * Looks up names for connections, each name once at a time. Node asks for two names at once and cannot stop asking,
 * but connections are given up and tried again. If each try asked anew, two lost machines whose names nobody answers
 * for would soon have all other names wait, for as long as they are lost.
 */
import dns, { type LookupAddress, type LookupOptions } from "node:dns";
import type { LookupFunction } from "node:net";

const asked = new Map<string, Promise<LookupAddress[]>>();

/** Takes the place of Node's own. The answer serves everybody who waits for the name by then. */
export const lookup: LookupFunction = (name, options, done) => {
  const answer = asked.get(name) ?? ask(name, options);
  answer.then(
    (found) => (options.all ? done(null, found) : done(null, found[0]?.address ?? "", found[0]?.family)),
    (error: NodeJS.ErrnoException) => done(error, []),
  );
};

function ask(name: string, options: LookupOptions): Promise<LookupAddress[]> {
  const answer = new Promise<LookupAddress[]>((resolve, reject) => {
    dns.lookup(name, { ...options, all: true }, (error, found) => (error ? reject(error) : resolve(found)));
  });
  const forget = () => void asked.delete(name);
  answer.then(forget, forget);
  asked.set(name, answer);
  return answer;
}
