/** A real bucket behind a proxy and a private authority, with the credentials of a token service. */
import { expect, onTestFinished, test, vi } from "vitest";
import { temporaryFolder } from "../../../lib/testing/temporary-folder.ts";
import { startPodInBank } from "../../../testkit/servers/pod-in-bank.ts";
import { openS3Store } from "./store.ts";

const roles = {
  archive: { accounts: ["bank:archiver"], buckets: { archive: "locked" } },
  checkpoints: { accounts: ["bank:checkpoints"], buckets: { checkpoints: "plain" } },
} as const;

async function start(sessionSeconds?: number) {
  const pod = await startPodInBank({ directory: temporaryFolder(), account: "archiver", roles, sessionSeconds });
  function open(bucket: string, changes: object = {}) {
    const store = openS3Store({ ...pod.network.bucket(bucket), prefix: "", now: Date.now, ...changes });
    onTestFinished(store.close);
    return store;
  }
  return { ...pod, open };
}

test("a role writes and locks objects through the proxy, and reaches no other role's bucket", async () => {
  const { network, open } = await start();
  const store = open("archive", { objectLock: { mode: "Governance", days: 1 } });
  // The SDK sends a large body after `Expect: 100-continue`, for which it prefers an agent of its own.
  const large = Buffer.alloc(7 << 20, 1);
  await store.put("large", large);
  expect(Buffer.compare((await store.get("large", large.length))!, large)).toBe(0);
  expect(await store.remove("large")).toMatchObject({ kind: "held" });
  expect(new Set(network.proxy.tunnels)).toEqual(new Set(["sts.bank.example:443", "s3.bank.example:443"]));
  expect(network.tokenService.grants).toHaveLength(1);

  await expect(open("checkpoints").get("a", 1)).rejects.toThrow(
    "bucket checkpoints: the token service refuses the role arn:aws:iam::111122223333:role/checkpoints to system:serviceaccount:bank:archiver with the audience sts.amazonaws.com: AccessDenied",
  );
  const withOwnRole = open("checkpoints", { roleArn: network.roleArn("archive") });
  await expect(withOwnRole.get("a", 1)).rejects.toThrow("bucket checkpoints: it refuses (403)");
});

test("credentials are renewed before they expire, with the token that the file holds then", async () => {
  const { network, open, writeToken } = await start(240);
  const store = open("archive");
  await store.get("a", 1);
  const before = network.tokenService.grants.length;
  await store.get("a", 1);
  expect(network.tokenService.grants.length).toBeGreaterThan(before);
  writeToken({ nowMs: Date.now() - 7_200_000 });
  await expect(store.get("a", 1)).rejects.toThrow("Token expired");
  writeToken({ audience: "https://kubernetes.default.svc" });
  await expect(store.get("a", 1)).rejects.toThrow("Incorrect token audience");
  writeToken();
  await expect(store.get("a", 1)).resolves.toBeUndefined();
});

test("an identity that the platform injects uses the same way out, and its absence is explained", async () => {
  const { network, open, settings } = await start();
  vi.stubEnv("AWS_EC2_METADATA_DISABLED", "true");
  await expect(open("archive", { roleArn: undefined }).get("a", 1)).rejects.toThrow("there are no credentials");
  vi.stubEnv("AWS_ROLE_ARN", network.roleArn("archive"));
  vi.stubEnv("AWS_WEB_IDENTITY_TOKEN_FILE", settings.tokenFile);
  await open("archive", { roleArn: undefined }).put("a", Buffer.from("a"));
  expect(network.proxy.tunnels).toContain("sts.bank.example:443");
});

test("without the authority, the failure names the bucket, the server and the setting", async () => {
  const { network, open, apply } = await start();
  apply({ authorityFiles: [] });
  await expect(open("archive", { credentials: network.store?.credentials }).get("a", 1)).rejects.toThrow(
    /^bucket archive: the certificate of s3.bank.example is from an unknown authority .*spec.outgoing.trustedAuthorities$/,
  );
  await expect(open("archive").get("a", 1)).rejects.toThrow(/token service cannot be asked .* unknown authority/);
});
