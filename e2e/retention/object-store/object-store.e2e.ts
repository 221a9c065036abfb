/**
 * `npm run e2e:stores`: checks that objects are really locked, on two real object stores (versitygw and
 * SeaweedFS), or on another one: STORE_ENDPOINT, STORE_KEY, STORE_SECRET, and STORE_PID if that store may be stopped for
 * a while.
 */

import { join } from "node:path";
import { beforeAll, describe } from "vitest";
import { scenario, useLogDirectory } from "../../../testkit/scenario.ts";
import { startObjectStore } from "../../../testkit/servers/s3.ts";
import { testOldArchive, testRolloutWithoutArchiver } from "./archive-cases.ts";
import { testArchiveOutage } from "./archive-outage.ts";
import { cases } from "./conformance-cases.ts";
import { startSeaweedfs } from "./seaweedfs.ts";
import { openStoreFixture, type Server, type StoreFixture } from "./store-fixture.ts";
import { testTesseraFsck } from "./tessera-fsck.ts";

const port = 30_990;
const directory = useLogDirectory("stores-");
const { STORE_ENDPOINT, STORE_KEY = "", STORE_SECRET = "", STORE_PID } = process.env;

const stores: Readonly<Record<string, () => Promise<Server>>> =
  STORE_ENDPOINT === undefined
    ? {
        versitygw: () => startObjectStore(join(directory, "versitygw"), port),
        SeaweedFS: () => startSeaweedfs(join(directory, "seaweedfs"), port),
      }
    : {
        [STORE_ENDPOINT]: async () => ({
          endpoint: STORE_ENDPOINT,
          region: "us-east-1",
          credentials: { accessKeyId: STORE_KEY, secretAccessKey: STORE_SECRET },
          ...(STORE_PID !== undefined && { signal: (name) => void process.kill(Number(STORE_PID), name) }),
        }),
      };

/** These take longest and say little about the store, so one is enough. */
const firstStoreOnly: typeof cases = {
  "an outage of the archive": runOutageCase,
  "two archivers for 400 days": testOldArchive,
  "verification with Tessera fsck": () => testTesseraFsck(directory),
};

for (const [i, [store, start]] of Object.entries(stores).entries())
  describe(store, () => {
    let fixture: StoreFixture;
    beforeAll(async () => {
      fixture = openStoreFixture(await start(), directory);
      return () => fixture.close();
    });
    for (const [name, run] of Object.entries(i === 0 ? { ...cases, ...firstStoreOnly } : cases))
      scenario(name, () => run(fixture));
  });

scenario("a rollout while the archiver is away", () =>
  testRolloutWithoutArchiver(join(directory, "rollout"), port + 300),
);

async function runOutageCase({ signal, createBucket, ...server }: StoreFixture): Promise<string> {
  if (!signal) return "skipped: this external store cannot be suspended";
  return testArchiveOutage({ ...server, signal }, await createBucket(), directory, port + 10);
}
