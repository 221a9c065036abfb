/**
 * What a bank's cluster finds around it: a private authority, a proxy as the only way out, and behind that proxy an
 * object store and a KMS that accept only the credentials of a token service.
 */
import { randomBytes } from "node:crypto";
import { createServer } from "node:tls";
import { issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { findFreePort, listenLocally } from "../../lib/testing/free-port.ts";
import { startKms } from "./kms.ts";
import { type ProxyOptions, splice, startProxy } from "./proxy.ts";
import { startObjectStore } from "./s3.ts";
import { type Role, startTokenService, type TokenServiceOptions } from "./token-service.ts";

export interface BankNetworkOptions extends Pick<TokenServiceOptions, "jwks" | "sessionSeconds"> {
  /** For the object store's data. Without buckets, no store is started. */
  readonly directory: string;
  /** Address of the proxy. Default: the loopback address, where all other servers are. */
  readonly host?: string;
  readonly proxy?: ProxyOptions;
  /** By their names. Only a bucket's role can use it. */
  readonly roles: Readonly<
    Record<string, Pick<Role, "accounts"> & { readonly buckets?: Readonly<Record<string, "locked" | "plain">> }>
  >;
}

export type BankNetwork = Awaited<ReturnType<typeof startBankNetwork>>;

const roleArn = (name: string) => `arn:aws:iam::111122223333:role/${name}`;
const newCredentials = () => ({
  accessKeyId: `role-${randomBytes(8).toString("hex")}`,
  secretAccessKey: randomBytes(24).toString("hex"),
});

export async function startBankNetwork(options: BankNetworkOptions) {
  await using resources = new AsyncDisposableStack();
  const authority = await makeAuthority("CN=Bank Root");
  const proxy = resources.use(await startProxy(options.host, undefined, options.proxy));

  /** Puts a plain server of the loopback address behind TLS and the proxy. Returns its URL. */
  async function publish(name: string, port: number): Promise<string> {
    const server = createServer(await issueCertificate(authority, `CN=${name}`, name), (client) =>
      splice(client, port),
    );
    proxy.routes.set(`${name}:443`, await listenLocally(server.unref()));
    return `https://${name}`;
  }

  const roles = new Map(
    Object.entries(options.roles).map(([name, role]) => [roleArn(name), { ...role, credentials: newCredentials() }]),
  );
  const tokenService = resources.use(await startTokenService({ ...options, roles }));
  const kms = resources.use(await startKms());
  const owners = [...roles].filter(([, { buckets }]) => buckets);
  const store = owners.length === 0 ? undefined : await startObjectStore(options.directory, await findFreePort(), true);
  if (store) {
    resources.defer(store.close);
    await publish("s3.bank.example", Number(new URL(store.endpoint).port));
    for (const [, { buckets = {}, credentials }] of owners) {
      for (const [name, kind] of Object.entries(buckets)) await store.createBucket(name, kind === "locked");
      await store.createOwner(credentials, Object.keys(buckets));
    }
  }
  const outgoing = {
    trustedAuthorities: [{ secretName: "bank-ca" }],
    proxy: { url: proxy.url, credentialsSecret: "proxy" },
    workloadIdentity: { tokenService: await publish("sts.bank.example", tokenService.port) },
    kms: { endpoint: await publish("kms.bank.example", kms.port) },
  };
  const started = resources.move();
  return {
    authority,
    proxy,
    tokenService,
    /** The object store without TLS, with credentials for every bucket. */
    store,
    /** `spec.outgoing`, and the contents of the Secrets that it names. */
    outgoing,
    secrets: { "bank-ca": { "ca.crt": authority.cert }, proxy: proxy.credentials },
    publish,
    roleArn,
    /** Returns the fields of an entry of `spec.objectStores`. */
    bucket(bucket: string) {
      const [arn = ""] = owners.find(([, { buckets = {} }]) => bucket in buckets) ?? [];
      return { bucket, endpoint: "https://s3.bank.example", region: "us-east-1", roleArn: arn };
    },
    /** Returns the ARN of a new key in KMS, which only this role may use. */
    createKey: (role: string) => kms.createKey(roles.get(roleArn(role))!.credentials.accessKeyId),
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}
