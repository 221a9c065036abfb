/** Makes the process of a test a pod in a bank's network: it gets the files and the variable that a pod gets. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import { devnetJwks, issueToken } from "../../devnet/kubelet/service-account-tokens.ts";
import { type OutgoingSettings, outgoingVariable } from "../../lib/net/outgoing/settings.ts";
import { type BankNetworkOptions, startBankNetwork } from "./bank-network.ts";

/** `account`: its service account in the namespace `bank`. Everything ends with the test. */
export async function startPodInBank(options: Omit<BankNetworkOptions, "jwks"> & { readonly account: string }) {
  const { directory, account } = options;
  const network = await startBankNetwork({ ...options, jwks: () => devnetJwks(directory) });
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await network[Symbol.asyncDispose]();
  });
  /** Writes one of the pod's files, and returns its path. */
  function write(name: string, text: string): string {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  }
  const writeToken = ({ audience = "sts.amazonaws.com", nowMs = Date.now() } = {}) =>
    write("token", issueToken(directory, { namespace: "bank", account, audience, expirationSeconds: 3_600 }, nowMs));
  const { username, password } = network.proxy.credentials;
  const credentialFiles = { username: write("username", username), password: write("password", `${password}\n`) };
  const settings = {
    authorityFiles: [write("ca.crt", network.authority.cert)],
    proxy: { url: network.proxy.url, noProxy: [], credentialFiles },
    tokenFile: writeToken(),
    tokenService: network.outgoing.workloadIdentity.tokenService,
    kms: network.outgoing.kms,
  };
  /** Sets the variable to `settings` with these changes. */
  const apply = (changes: OutgoingSettings = {}) =>
    void vi.stubEnv(outgoingVariable, JSON.stringify({ ...settings, ...changes }));
  apply();
  return { network, settings, apply, write, writeToken };
}
