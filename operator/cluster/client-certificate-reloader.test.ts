import { mkdirSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type Issued, issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { sharedFolder } from "../../lib/testing/temporary-folder.ts";
import { openCredentials } from "./client-certificate-reloader.ts";

const directory = sharedFolder();
const files = { ca: join(directory, "ca.crt"), cert: join(directory, "tls.crt"), key: join(directory, "tls.key") };
const authority = await makeAuthority("CN=authority");
const ca = authority.cert;
const first = await issueCertificate(authority, "CN=first");
const second = await issueCertificate(authority, "CN=second");

/** Renews the files as a kubelet renews a Secret: a new directory and one rename. */
function renew({ cert, key }: Issued, generation: number): void {
  const made = join(directory, `..${generation}`);
  mkdirSync(made);
  for (const [name, text] of Object.entries({ "ca.crt": ca, "tls.crt": cert, "tls.key": key }))
    writeFileSync(join(made, name), text);
  symlinkSync(made, join(directory, "..next"));
  renameSync(join(directory, "..next"), join(directory, "..data"));
}

test("a renewed certificate is presented from then on, unless it is unusable", () => {
  const problems: string[] = [];
  expect(openCredentials(files, () => {})).toMatchObject({ kind: "failed", reason: expect.stringContaining("ca.crt") });
  renew(first, 1);
  for (const name of ["ca.crt", "tls.crt", "tls.key"]) symlinkSync(`..data/${name}`, join(directory, name));
  const opened = openCredentials(files, (reason) => problems.push(reason));
  if (opened.kind !== "open") throw new Error(opened.reason);
  expect(opened.current().cert).toBe(first.cert);

  renew({ ...second, key: first.key }, 2);
  expect(opened.current()).toMatchObject({ cert: first.cert, key: first.key });
  expect(opened.current().cert).toBe(first.cert);
  expect(problems).toHaveLength(1);

  renew(second, 3);
  expect(opened.current()).toEqual({ ca, cert: second.cert, key: second.key });
  expect(problems).toHaveLength(1);
});
