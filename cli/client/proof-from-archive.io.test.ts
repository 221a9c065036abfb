import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { archiveFolder } from "../../archive/archiver/head.ts";
import { runArchiver, serveChain, settingsFor } from "../../archive/archiver/testing/archive-fixture.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { createClients, scriptedHost, scriptedServices, startTestServer } from "../../validator/rpc/testing/servers.ts";
import { fetchProofWithArchives } from "./fetch-payment-proof.ts";

test("the proof of a payment that validators have forgotten comes from the archive; damage is not a denial", async () => {
  const { chain, url, pay } = await serveChain();
  const uetr = toHex(pay("first").uetr).replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  const folder = temporaryFolder();
  const horizon = () => ({ forgottenUntil: chain.now(), height: 9_000, time: chain.now() });
  const forgetful = await startTestServer(
    scriptedHost({ ...scriptedServices().services, horizon, payment: async () => ({ kind: "unknown" }) }),
  );
  onTestFinished(forgetful.rpc.close);
  async function ask() {
    const { sync, client } = await runArchiver(settingsFor(chain.genesis, [url], folder));
    await sync();
    return fetchProofWithArchives([createClients(forgetful.url).settlement], uetr, {}, [client]);
  }
  expect((await ask()).kind).toBe("proof");
  rmSync(join(folder, archiveFolder(chain.chainId), "index"), { recursive: true });
  expect(await ask()).toEqual({ kind: "unknown", reason: expect.stringMatching(/index\/.* is missing/) });
});
