import { mkdirSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type Issued, issueCertificate, makeAuthority } from "../testing/certificates.ts";
import { sharedFolder } from "../testing/temporary-folder.ts";
import { UsageError } from "./exit.ts";
import { followTls } from "./tls-files.ts";

const directory = sharedFolder();
const files = { ca: join(directory, "ca.crt"), cert: join(directory, "tls.crt"), key: join(directory, "tls.key") };
const authority = await makeAuthority("CN=authority");
const ca = authority.cert;
const first = await issueCertificate(authority, "CN=first");
const second = await issueCertificate(authority, "CN=second");

/** Renews the files as a kubelet renews a Secret: a new directory and one rename. */
function renew({ cert, key }: Issued, generation: number, authorities = ca): void {
  const made = join(directory, `..${generation}`);
  mkdirSync(made);
  for (const [name, text] of Object.entries({ "ca.crt": authorities, "tls.crt": cert, "tls.key": key }))
    writeFileSync(join(made, name), text);
  symlinkSync(made, join(directory, "..next"));
  renameSync(join(directory, "..next"), join(directory, "..data"));
}

test("a renewed certificate is presented from then on, unless it is unusable", () => {
  const problems: string[] = [];
  const follow = () => followTls(() => files, { onUnusable: (error) => problems.push(error) });
  expect(follow).toThrow(`TLS cert: cannot read ${files.cert}`);
  renew(first, 1);
  for (const name of ["ca.crt", "tls.crt", "tls.key"]) symlinkSync(`..data/${name}`, join(directory, name));
  const { reload } = follow();
  const before = reload();
  expect(before.cert).toBe(first.cert);

  renew({ ...second, key: first.key }, 2);
  expect(reload()).toBe(before);
  expect(reload()).toBe(before);
  expect(follow).toThrow(UsageError);

  renew(second, 3, `${ca}\n${ca.slice(0, 100)}`);
  expect(reload()).toBe(before);

  renew(second, 4);
  expect(reload()).toEqual({ ca, cert: second.cert, key: second.key });
  expect(problems).toEqual([expect.stringContaining("mismatch"), expect.stringContaining("truncated")]);
});
