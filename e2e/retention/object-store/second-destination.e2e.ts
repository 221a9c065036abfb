/** An archiver with two destinations on a real object store, of which one stops answering. */

import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { expect, onTestFinished } from "vitest";
import { loadHead } from "../../../archive/archiver/head.ts";
import {
  createControlledChain,
  expectServed,
  runArchiver,
  serveChain,
  settingsFor,
} from "../../../archive/archiver/testing/archive-fixture.ts";
import { verifyArchive } from "../../../archive/archiver/verify.ts";
import { openS3Store } from "../../../archive/stores/s3/store.ts";
import { timelessClock } from "../../../protocol/crypto/followed-chain.ts";
import { eraBlocks } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { eventually } from "../../../testkit/wait.ts";
import { locked, useStore } from "./store-fixture.ts";

const fixture = useStore();

/** `hang` holds back all requests, and returns a function that lets them through. */
async function startProxy(endpoint: string) {
  const { hostname, port } = new URL(endpoint);
  let opened = Promise.resolve();
  const server = createServer({ noDelay: true }, (client) => {
    const store = connect({ port: Number(port), host: hostname, noDelay: true }).on("error", () => client.destroy());
    client.on("data", (bytes) => void opened.then(() => store.write(bytes)));
    client.on("error", () => {}).on("close", () => store.destroy());
    store.pipe(client);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  function hang() {
    const { promise, resolve } = Promise.withResolvers<void>();
    opened = promise;
    return resolve;
  }
  return { endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, hang };
}

scenario(
  "while the first store hangs, the second frees the validators, serves and erases, and then fills it",
  async () => {
    const { createBucket, optionsFor, endpoint, saveCredentials, versionsOf, lockOf } = await fixture();
    const { chain, url, pay, setControls, payloads, reports, faults } = await serveChain(
      createControlledChain({ lock: locked() }),
    );
    const credentials = saveCredentials();
    // The stores are configured without a lock, as an editor could. The chain demands one.
    const storesAt = async (at: string) => ({
      destination: { s3: { bucket: await createBucket(), endpoint: at, credentials } },
      keys: { s3: { bucket: await createBucket(), endpoint: at, credentials } },
    });
    const proxy = await startProxy(endpoint);
    const first = await storesAt(proxy.endpoint);
    const second = await storesAt(endpoint);
    const headOf = ({ destination }: typeof first) =>
      loadHead(openS3Store(optionsFor(destination.s3.bucket)), chain.chainId);
    const keysOfFirstDay = ({ keys }: typeof first) =>
      versionsOf(keys.s3.bucket, `data-keys/${chain.chainId}/2026-01-01/`);
    const common = settingsFor(chain.genesis, [url], credentials);
    pay("erased");
    chain.skip(1, 1);
    const before = pay("before");
    const archiver = await runArchiver({ ...common, ...first, second, intervalSeconds: 1 });
    await archiver.sync();
    for (const stores of [first, second]) expect(await keysOfFirstDay(stores)).toHaveLength(1);

    const resume = proxy.hang();
    setControls({ erasures: ["2026-01-01"] });
    chain.skip(eraBlocks, 3);
    const during = pay("during", { payments: 3 });
    await eventually(() => expect(reports.at(-1)?.height).toBe(Number(during.height)));
    for (const each of [before, during]) await expectServed(archiver, chain, each);
    expect(reports.at(-1)?.problem).toContain(first.destination.s3.bucket);
    await eventually(async () => expect(await keysOfFirstDay(second)).toEqual([]));
    expect((await headOf(first))?.height).toBe(Number(before.height));

    // Now only the second destination has those blocks and their payloads.
    faults.keptFrom = Number(during.height) + 1;
    payloads.clear();
    resume();
    await eventually(archiver.sync);
    expect(reports.at(-1)?.problem).toBe("");
    await archiver.stop();
    for (const stores of [first, second]) {
      const { bucket } = stores.destination.s3;
      const store = openS3Store(optionsFor(bucket));
      const verdict = await verifyArchive({ store, anchor: chain.anchor, clock: timelessClock });
      expect(verdict).toMatchObject({ from: 1, payments: 5, missingPayloads: 0, faults: [] });
      const versions = await versionsOf(bucket, `archive/v1/${chain.chainId}/`);
      for (const { Key = "" } of versions.filter(({ Key }) => !/\/(index|lists)\//.test(Key ?? "")))
        expect([Key, (await lockOf(bucket, Key)).mode]).toEqual([Key, "GOVERNANCE"]);
      expect(await keysOfFirstDay(stores)).toEqual([]);
      const alone = await runArchiver({ ...common, ...stores, validators: [] });
      await alone.sync();
      for (const each of [before, during]) await expectServed(alone, chain, each);
    }
  },
);
