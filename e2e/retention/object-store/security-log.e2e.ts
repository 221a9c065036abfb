/** An archiver files the gateways' security log, and its own, under Object Lock on a real object store. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { Code } from "@connectrpc/connect";
import { expect } from "vitest";
import { startArchiver } from "../../../archive/archiver/archiver.ts";
import { serveChain, settingsFor } from "../../../archive/archiver/testing/archive-fixture.ts";
import { openS3Store } from "../../../archive/stores/s3/store.ts";
import { connectValidator } from "../../../client/connect.ts";
import { issueCertificate, makeAuthority } from "../../../lib/testing/certificates.ts";
import { temporaryFolder } from "../../../lib/testing/temporary-folder.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { locked, useStore } from "./store-fixture.ts";

const fixture = useStore();

scenario(
  "only a gateway files lines, the refusal of others is filed too, and nothing of it can be deleted",
  async () => {
    const { createBucket, optionsFor, endpoint, saveCredentials, versionsOf, lockOf } = await fixture();
    const [bucket, folder, root] = [await createBucket(), temporaryFolder(), await makeAuthority()];
    const pems = { ...(await issueCertificate(root, "CN=archive")), ca: root.cert };
    for (const [name, text] of Object.entries(pems)) writeFileSync(join(folder, name), text);
    const files = { cert: join(folder, "cert"), key: join(folder, "key"), ca: join(folder, "ca") };
    const archiver = await startArchiver({
      ...settingsFor((await serveChain()).chain.genesis, [], temporaryFolder()),
      tls: { ...files, gateways: ["CN=gateway"], readers: ["CN=reader"] },
      trails: { s3: { bucket, endpoint, credentials: saveCredentials(), objectLock: locked("Compliance") } },
    });
    async function fileAs(subject: string, authority = root) {
      const identity = { ...(await issueCertificate(authority, subject)), ca: root.cert };
      using connection = connectValidator(`https://127.0.0.1:${archiver.port}`, { tls: () => identity });
      return await connection.securityLog.fileSecurityLog({ lines: `{"from":"${subject}"}\n` });
    }
    try {
      await fileAs("CN=gateway");
      await expect(fileAs("CN=reader")).rejects.toMatchObject({ code: Code.PermissionDenied });
      await expect(fileAs("CN=gateway", await makeAuthority())).rejects.toThrow();
    } finally {
      await archiver.stop();
    }

    const store = openS3Store(optionsFor(bucket));
    const lines: unknown[] = [];
    for (const { Key = "" } of await versionsOf(bucket, "security-log/")) {
      expect([(await lockOf(bucket, Key)).mode, (await store.remove(Key)).kind]).toEqual(["COMPLIANCE", "held"]);
      const text = gunzipSync((await store.get(Key, 1 << 20))!).toString();
      lines.push(
        ...text
          .trimEnd()
          .split("\n")
          .map((line) => JSON.parse(line)),
      );
    }
    store.close();
    expect(lines).toHaveLength(3);
    const refused = { name: "archiver", outcome: "refused", address: "127.0.0.1" };
    expect(lines).toEqual(
      expect.arrayContaining([
        { from: "CN=gateway" },
        expect.objectContaining({ ...refused, operation: "FileSecurityLog", subject: "CN=reader" }),
        expect.objectContaining({ ...refused, operation: "connect", subject: "CN=gateway" }),
      ]),
    );
  },
);
