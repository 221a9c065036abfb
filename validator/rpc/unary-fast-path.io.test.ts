import { expect, test } from "vitest";
import { createClients, scriptedHost, scriptedServices, startTestServer } from "./testing/servers.ts";

test("a search ends when its caller has gone", async () => {
  const { services } = scriptedServices();
  const begun = Promise.withResolvers<AbortSignal>();
  services.received = async (_institution, _uetr, signal) => {
    begun.resolve(signal);
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
    return undefined;
  };
  const { url, rpc } = await startTestServer(scriptedHost(services));
  const caller = new AbortController();
  const { settlement } = createClients(url);
  const answer = settlement.getReceivedPayment({ institution: 1, uetr: new Uint8Array(16) }, { signal: caller.signal });
  const search = await begun.promise;
  caller.abort();
  await expect(answer).rejects.toThrow();
  await expect.poll(() => search.aborted).toBe(true);
  await rpc.close();
});

test("no further payload is looked up once the caller has gone", async () => {
  const { services } = scriptedServices();
  const [begun, found] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let lookups = 0;
  services.privatePayload = async () => {
    lookups += 1;
    begun.resolve();
    await found.promise;
    return { kind: "none", reason: "it is not here" };
  };
  const { url, rpc, metrics } = await startTestServer(scriptedHost(services));
  const caller = new AbortController();
  const { settlement, admin } = createClients(url);
  const messages = [new Uint8Array(32), new Uint8Array(32)];
  const answer = settlement.getPrivate({ messages }, { signal: caller.signal });
  await begun.promise;
  caller.abort();
  await expect(answer).rejects.toThrow();
  // It comes on the same connection, so the validator has heard by then that the caller is gone.
  await admin.getStatus({});
  found.resolve();
  await expect.poll(async () => (await metrics.scrape()).text).toMatch(/GetPrivate.*canceled/);
  expect(lookups).toBe(1);
  await rpc.close();
});
