/** Workload identity at a third party's token service and store, whose credentials need their session token. */
import { createHash } from "node:crypto";
import { createServer } from "node:http";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { openS3Store } from "../../../archive/stores/s3/store.ts";
import { devnetJwks } from "../../../devnet/kubelet/service-account-tokens.ts";
import { findFreePort, listenLocally } from "../../../lib/testing/free-port.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { scenario, useLogDirectory } from "../../../testkit/scenario.ts";
import { startPodInBank } from "../../../testkit/servers/pod-in-bank.ts";
import { startStoreProcess } from "../../../testkit/servers/s3.ts";
import { eventually } from "../../../testkit/wait.ts";

const directory = useLogDirectory("minio-");
const program = install("minio");
const audience = "sts.amazonaws.com";

/** Serves the cluster's keys as an API server does, and returns the URL of its discovery document. */
async function startIssuer(): Promise<string> {
  const server = createServer(({ url, headers }, response) => {
    const discovery = { issuer: "https://kubernetes.default.svc", jwks_uri: `http://${headers.host}/jwks` };
    response.end(JSON.stringify(url === "/jwks" ? devnetJwks(directory) : discovery));
  });
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${await listenLocally(server)}/.well-known/openid-configuration`;
}

scenario("MinIO grants a role for the pod's token, and refuses a token for the API server", async () => {
  const { network, apply, writeToken } = await startPodInBank({ directory, account: "archiver", roles: {} });
  const port = await findFreePort();
  const credentials = { accessKeyId: "root", secretAccessKey: "root-secret" };
  const env = {
    HOME: directory,
    MINIO_ROOT_USER: credentials.accessKeyId,
    MINIO_ROOT_PASSWORD: credentials.secretAccessKey,
    MINIO_BROWSER: "off",
    MINIO_UPDATE: "off",
    MINIO_IDENTITY_OPENID_CONFIG_URL: await startIssuer(),
    MINIO_IDENTITY_OPENID_CLIENT_ID: audience,
    MINIO_IDENTITY_OPENID_ROLE_POLICY: "readwrite",
  };
  const args = ["server", "--address", `127.0.0.1:${port}`, join(directory, "data")];
  const minio = await startStoreProcess({ directory, program, args, env, port, credentials });
  onTestFinished(minio.close);
  // It listens before it serves.
  await eventually(() => minio.createBucket("archive"));

  const endpoint = await network.publish("minio.bank.example", port);
  apply({ tokenService: endpoint });
  // MinIO names a role after the audience that it accepts.
  const roleArn = `arn:minio:iam:::role/${createHash("sha1").update(audience).digest("base64url")}`;
  function open() {
    const objectLock = { mode: "Governance", days: 1 } as const;
    const store = openS3Store({
      bucket: "archive",
      prefix: "",
      endpoint,
      region: "",
      roleArn,
      objectLock,
      now: Date.now,
    });
    onTestFinished(store.close);
    return store;
  }
  await eventually(() => open().put("block", Buffer.from("1")), 20_000);
  expect(await open().get("block", 1)).toEqual(Uint8Array.from(Buffer.from("1")));

  writeToken({ audience: "https://kubernetes.default.svc" });
  await expect(open().get("block", 1)).rejects.toThrow(`the token service refuses the role ${roleArn}`);
});
