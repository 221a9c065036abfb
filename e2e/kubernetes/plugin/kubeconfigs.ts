/** Gives kubectl and the plugin the same kubeconfigs and flags. The API server must see the same user. */
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import type { Server } from "node:net";
import { dirname, join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { stringify } from "yaml";
import { listenLocally } from "../../../lib/testing/free-port.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { issueClient, issueServer } from "../../../testkit/control-plane/certificates.ts";
import type { ControlPlane } from "../../../testkit/control-plane/control-plane.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { useCleanup } from "../../../testkit/scenario.ts";
import type { Suite } from "../api-clients-fixture.ts";
import { createConnectProxy, createIssuer, createPrefixingProxy, createSocksProxy } from "./intermediaries.ts";

interface Case {
  /** Contents by path in the home folder, which is not the working one. An object is written as YAML. */
  readonly files: Readonly<Record<string, string | object>>;
  /** `~` is the home folder. */
  readonly env?: Readonly<Record<string, string>>;
  readonly args?: readonly string[];
  /** Runs the command, which follows as its arguments. */
  readonly wrapper?: readonly string[];
  /** The end of the user's name; absent if kubectl refuses the case. */
  readonly user?: string;
  readonly namespace?: string;
}

type Material = Awaited<ReturnType<typeof prepare>>;
const base64 = (text: string) => Buffer.from(text).toString("base64");
const home = ".kube/config";
const prefix = "/k8s/clusters/c-1";

async function prepare({ plane, kubectl }: Suite<ControlPlane>, defer: (cleanup: () => unknown) => void) {
  async function tokenOf(account: string): Promise<string> {
    await kubectl(["create", "serviceaccount", account]);
    return (await kubectl(["create", "token", account])).trim();
  }
  function listen(listener: Server): Promise<number> {
    defer(() => listener.close());
    return listenLocally(listener);
  }
  const ca = plane.authority.certificate;
  const server: string = JSON.parse(readFileSync(plane.kubeconfig, "utf8")).clusters[0].cluster.server;
  const serving = await issueServer(plane.authority, "intermediary", [], ["127.0.0.1"]);
  const tls = { cert: serving.certificate, key: serving.key };
  const ann = await tokenOf("ann");
  const admin = await issueClient(plane.authority, "root", ["system:masters"]);
  const cluster = { server, "certificate-authority-data": base64(ca) };
  return {
    ca,
    server,
    ann,
    bob: await tokenOf("bob"),
    eve: await issueClient(plane.authority, "eve", ["auditors"]),
    admin: { "client-certificate-data": base64(admin.certificate), "client-key-data": base64(admin.key) },
    /** A name in the server's certificate that only the proxies resolve. */
    hidden: server.replace("127.0.0.1", "kubernetes.default.svc"),
    httpProxy: `http://ann:s%40cret@127.0.0.1:${await listen(createConnectProxy())}`,
    httpsProxy: `https://ann:s%40cret@127.0.0.1:${await listen(createConnectProxy(tls))}`,
    socksProxy: `socks5://127.0.0.1:${await listen(createSocksProxy())}`,
    prefixed: `https://127.0.0.1:${await listen(createPrefixingProxy(tls, prefix, server, ca))}${prefix}/`,
    issuer: `https://127.0.0.1:${await listen(createIssuer(tls, ann))}`,
    config: (user: object, changed: object = {}, context: object = {}, name = "a") => ({
      apiVersion: "v1",
      kind: "Config",
      "current-context": name,
      clusters: [{ name, cluster: { ...cluster, ...changed } }],
      users: [{ name, user }],
      contexts: [{ name, context: { cluster: name, user: name, ...context } }],
    }),
  };
}

const apiVersion = "client.authentication.k8s.io/v1";
const exec = (more: object = {}) => ({ exec: { apiVersion, command: "./login", interactiveMode: "Never", ...more } });
/** A plugin that prints the status if its KUBERNETES_EXEC_INFO has all these texts. */
const login = (status: object, ...needs: readonly string[]) =>
  [
    "#!/bin/sh -e",
    ...needs.map((text) => `echo "$KUBERNETES_EXEC_INFO $GREETING $1" | grep -qF '${text}'`),
    `cat << 'END'\n${JSON.stringify({ apiVersion, kind: "ExecCredential", status })}\nEND\n`,
  ].join("\n");
const noAuthority = { "certificate-authority-data": undefined };
const asAnn = (m: Material, cluster: object, more: Partial<Case> = {}): Case => ({
  files: { [home]: m.config({ token: m.ann }, cluster), "ca.crt": m.ca },
  user: "ann",
  ...more,
});
const refused = ({ user: _, ...rest }: Case): Case => rest;
const oidc = (m: Material, token: string) => ({
  "auth-provider": {
    name: "oidc",
    config: {
      "client-id": "kubectl",
      "id-token": token,
      "refresh-token": "first",
      "idp-issuer-url": m.issuer,
      "idp-certificate-authority-data": base64(m.ca),
    },
  },
});
const accountFolder = "/var/run/secrets/kubernetes.io";
const mountAccount = `mount -t tmpfs none /var/run/; mkdir -p ${accountFolder}; cp -r ~/serviceaccount ${accountFolder}`;

const cases: Readonly<Record<string, (m: Material) => Case>> = {
  "a relative tokenFile, which outranks a token": (m) => ({
    files: { [home]: m.config({ token: m.bob, tokenFile: "../token" }), token: `${m.ann}\n` },
    user: "ann",
  }),
  "relative certificates, and the context's namespace": (m) => ({
    files: {
      [home]: m.config(
        { "client-certificate": "eve.crt", "client-key": "eve.key" },
        { ...noAuthority, "certificate-authority": "ca.crt" },
        { namespace: "payments" },
      ),
      ".kube/eve.crt": m.eve.certificate,
      ".kube/eve.key": m.eve.key,
      ".kube/ca.crt": m.ca,
    },
    user: "eve",
    namespace: "payments",
  }),
  "a relative plugin with arguments, variables and the cluster's information": (m) => ({
    files: {
      [home]: m.config(
        exec({ provideClusterInfo: true, args: ["there"], env: [{ name: "GREETING", value: "hello" }] }),
        {
          extensions: [{ name: "client.authentication.k8s.io/exec", extension: { audience: "bank" } }],
        },
      ),
      ".kube/login": login(
        { token: m.ann },
        `"server":"${m.server}"`,
        `"certificate-authority-data":"${base64(m.ca)}"`,
        '"config":{"audience":"bank"}',
        '"interactive":false',
        "hello there",
      ),
    },
    user: "ann",
  }),
  "a plugin with a client certificate": (m) => ({
    files: {
      [home]: m.config(exec()),
      ".kube/login": login({ clientCertificateData: m.eve.certificate, clientKeyData: m.eve.key }),
    },
    user: "eve",
  }),
  "an interactive plugin on a terminal": (m) => ({
    files: {
      [home]: m.config(exec({ interactiveMode: "Always" })),
      ".kube/login": login({ token: m.ann }, '"interactive":true').replace("\n", "\ntest -t 0\n"),
    },
    wrapper: ["sh", "-c", 'script -qec "$*" /dev/null', "sh"],
    user: "ann",
  }),
  "an interactive plugin without a terminal": (m) => ({
    files: { [home]: m.config(exec({ interactiveMode: "Always" })), ".kube/login": login({ token: m.ann }) },
  }),
  "--token instead of a missing plugin": (m) => ({
    files: { [home]: m.config(exec()) },
    args: ["--token", m.bob],
    user: "bob",
  }),
  "an OIDC token": (m) => ({ files: { [home]: m.config(oidc(m, m.bob)) }, user: "bob" }),
  "an expired OIDC token": (m) => ({
    files: { [home]: m.config(oidc(m, `e30.${Buffer.from('{"exp":1}').toString("base64url")}.x`)) },
    user: "ann",
  }),
  "a list with missing, empty and repeated files, and entries that the first file defines": (m) => ({
    files: {
      empty: "",
      "one/config": { users: [{ name: "a", user: { tokenFile: "token" } }], clusters: null },
      "one/token": m.ann,
      "two/config": m.config({ token: m.bob, as: "nobody" }),
      three: m.config({ token: m.bob }, {}, { namespace: "other" }, "b"),
    },
    env: { KUBECONFIG: ":~/missing:~/empty:~/one/config:~/two/config:~/one/config:~/three" },
    user: "ann",
  }),
  "broken entries that are not used": (m) => {
    const { clusters, users, contexts, ...rest } = m.config({ token: m.ann });
    const config = {
      ...rest,
      clusters: [{ name: "old", cluster: { server: "" } }, ...clusters],
      users: [{ name: "old", user: { tokenFile: "gone" } }, ...users],
      contexts: [{ name: "old", context: { cluster: "", user: "" } }, ...contexts],
    };
    return { files: { [home]: config }, user: "ann" };
  },
  "--context, --user, --cluster and --namespace": (m) => ({
    files: {
      a: m.config({ token: m.ann }, { server: "https://127.0.0.1:1" }),
      b: m.config({ token: m.bob }, {}, {}, "b"),
    },
    env: { KUBECONFIG: "~/b:~/a" },
    args: ["--context=a", "--user=b", "--cluster=b", "-n", "payments"],
    user: "bob",
    namespace: "payments",
  }),
  "flags without any file": (m) => ({
    files: {},
    args: ["-s", m.server, "--token", m.ann, "--insecure-skip-tls-verify=true", "--request-timeout=1m30s"],
    user: "ann",
  }),
  "proxy-url with a login": (m) => asAnn(m, { server: m.hidden, "proxy-url": m.httpProxy }),
  "proxy-url with SOCKS": (m) => asAnn(m, { server: m.hidden, "proxy-url": m.socksProxy }),
  "proxy-url with TLS, under the cluster's authority": (m) => asAnn(m, { server: m.hidden, "proxy-url": m.httpsProxy }),
  HTTPS_PROXY: (m) => asAnn(m, { server: m.hidden }, { env: { HTTPS_PROXY: m.httpProxy, NO_PROXY: "example" } }),
  "HTTPS_PROXY, which this machine's addresses skip": (m) => asAnn(m, {}, { env: { https_proxy: "127.0.0.1:1" } }),
  "tls-server-name": (m) =>
    asAnn(m, {
      server: m.server.replace("127.0.0.1", "bank.invalid"),
      "proxy-url": m.socksProxy,
      "tls-server-name": "kubernetes",
    }),
  "a wrong tls-server-name": (m) => refused(asAnn(m, { "tls-server-name": "bank.invalid" })),
  "insecure-skip-tls-verify": (m) => asAnn(m, { ...noAuthority, "insecure-skip-tls-verify": true }),
  "an unknown authority": (m) => refused(asAnn(m, noAuthority)),
  "an authority of the system": (m) => asAnn(m, noAuthority, { env: { SSL_CERT_FILE: "~/ca.crt" } }),
  "a server with a path": (m) => asAnn(m, { server: m.prefixed }),
  "impersonation in the file": (m) => {
    const extra = { "bank.example/desk": ["fx", "rates"] };
    const user = { ...m.admin, as: "jörg", "as-groups": ["a", "b,c"], "as-uid": "7", "as-user-extra": extra };
    return { files: { [home]: m.config(user) }, user: "jörg" };
  },
  "impersonation by flags": (m) => ({
    files: { [home]: m.config({ ...m.admin, as: "other", "as-groups": ["other"] }) },
    args: ["--as", "joe", "--as-group", "a", "--as-group", "b", "--as-uid", "8"],
    user: "joe",
  }),
  "a group to act as, without a user": (m) => ({ files: { [home]: m.config(m.admin) }, args: ["--as-group", "a"] }),
  "a pod's service account": (m) => ({
    files: { "serviceaccount/token": m.ann, "serviceaccount/ca.crt": m.ca, "serviceaccount/namespace": "payments" },
    env: {
      KUBERNETES_SERVICE_HOST: "127.0.0.1",
      KUBERNETES_SERVICE_PORT: new URL(m.server).port,
      KUBECONFIG: "~/none",
    },
    wrapper: ["unshare", "--map-root-user", "--mount", "sh", "-ec", `${mountAccount}; exec "$@"`, "sh"],
    user: "ann",
    namespace: "payments",
  }),
};

/** Each program gets its own copy of the files, because kubectl writes renewed tokens. */
function run(directory: string, { files, env = {}, args = [], wrapper = [] }: Case, ...command: readonly string[]) {
  const folder = mkdtempSync(join(directory, "home-"));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), typeof content === "string" ? content : stringify(content), { mode: 0o700 });
  }
  const variables = Object.entries(env).map(([name, value]) => [name, value.replaceAll("~", folder)]);
  const PATH = `${dirname(install("kubectl"))}:/usr/bin:/bin`;
  const [program = "", ...rest] = [...wrapper, ...command, ...args];
  const fixed = { PATH, HOME: folder, NODE_COMPILE_CACHE: join(directory, "compiled") };
  return runProcess(program, rest, { cwd: directory, env: { ...fixed, ...Object.fromEntries(variables) } });
}

export function defineKubeconfigScenarios(suite: Suite<ControlPlane>, directory: string): void {
  const defer = useCleanup();
  let material: Material;
  beforeAll(async () => {
    material = await prepare(suite, defer);
  });

  test.for(Object.entries(cases))("%s", async ([, build]) => {
    const given = build(material);
    const [theirs, ours] = await Promise.all([
      run(directory, given, "kubectl", "auth", "whoami", "--output=json"),
      run(directory, given, process.execPath, join(import.meta.dirname, "whoami.ts")),
    ]);
    const code = given.user === undefined ? 1 : 0;
    expect(theirs.code, `kubectl: ${theirs.stderr}`).toBe(code);
    expect(ours.code, ours.stderr + ours.stdout).toBe(code);
    if (given.user === undefined) return;
    const { userInfo } = JSON.parse(theirs.stdout).status;
    expect(userInfo.username.split(":").at(-1)).toBe(given.user);
    const refusal = new RegExp(`User "${userInfo.username}" cannot .* namespace "${given.namespace ?? "default"}"`);
    expect(JSON.parse(ours.stdout)).toEqual({ userInfo, refusals: Array(2).fill(expect.stringMatching(refusal)) });
    if (given.namespace) expect((await run(directory, given, "kubectl", "get", "pods")).stderr).toMatch(refusal);
  });
}
