/** A bank's certificate authority, run with `openssl ca`, and a web server for its revocation list. */
import { execFileSync, spawnSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { createServer, type ServerResponse } from "node:http";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import type { Issued } from "../../lib/testing/certificates.ts";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";

export const hasOpenssl = spawnSync("openssl", ["version"]).status === 0;

const ellipticKey = "ec -pkeyopt ec_paramgen_curve:P-256";

export interface AuthorityOptions {
  readonly subject?: string;
  /** What follows `-newkey`. */
  readonly key?: string;
  readonly usage?: string;
  /** Whether its lists have numbers. Default: true. */
  readonly isNumbered?: boolean;
}

/** Returns a time as `openssl ca` takes it, this many days from now. */
export const inDays = (days: number): string =>
  `${new Date(Date.now() + days * 86_400_000).toISOString().replaceAll(/\D/g, "").slice(2, 14)}Z`;

export function createOpensslAuthority(options: AuthorityOptions = {}) {
  const { subject = "/O=Bank/CN=ca", key = ellipticKey, usage = "keyCertSign,cRLSign", isNumbered = true } = options;
  const cwd = temporaryFolder();
  const run = (command: string) =>
    execFileSync("openssl", command.trim().split(/ +/), { cwd, stdio: "pipe", maxBuffer: 1 << 24 });
  const read = (name: string) => readFileSync(join(cwd, name), "utf8");
  const write = (name: string, text: string) => writeFileSync(join(cwd, name), text);
  const settings = [
    "[ca]\ndefault_ca = own\n[names]\ncommonName = supplied\n[own]\npolicy = names\nunique_subject = no",
    "database = index\nnew_certs_dir = .\nrand_serial = yes\ncertificate = ca.crt\nprivate_key = ca.key",
    `default_md = sha256\ndefault_days = 365\ndefault_crl_days = 1\n${isNumbered ? "crlnumber = number" : ""}`,
  ].join("\n");
  /** `extensions`: the content of the section `more`, which further sections may follow. */
  function ca(command: string, extensions = ""): Buffer {
    write("ca.cnf", `${settings}\n[more]\n${extensions}`);
    return run(`ca -config ca.cnf -batch ${command}`);
  }
  write("index", "");
  write("number", "01");
  run(
    `req -x509 -newkey ${key} -nodes -days 999 -subj ${subject} -addext keyUsage=${usage} -keyout ca.key -out ca.crt`,
  );
  return {
    cert: read("ca.crt"),
    x509: new X509Certificate(read("ca.crt")),
    /** Returns another certificate for its name and key. */
    renew: () => String(run(`req -x509 -key ca.key -days 1999 -subj ${subject} -addext keyUsage=${usage}`)),
    issue(name: string, extensions = ""): Issued {
      run(`req -new -newkey ${ellipticKey} -nodes -subj /CN=${name} -keyout leaf.key -out leaf.csr`);
      const cert = ca("-in leaf.csr -notext -extensions more", `extendedKeyUsage = clientAuth\n${extensions}`);
      return { cert: String(cert), key: read("leaf.key") };
    },
    revoke({ cert }: Issued): void {
      write("revoked.crt", cert);
      ca("-revoke revoked.crt -crl_reason keyCompromise");
    },
    /** Enters revoked certificates with serial numbers of 20 bytes into its database. */
    revokeMany(count: number): void {
      const line = (at: number) =>
        `R\t${inDays(9)}\t${inDays(0)},superseded\t7F${String(at).padStart(38, "0")}\tunknown\t/CN=${at}\n`;
      appendFileSync(join(cwd, "index"), Array.from({ length: count }, (_, at) => line(at)).join(""));
    },
    /** Returns its next list, in PEM. */
    list: (flags = "", extensions = "") => ca(`-gencrl ${flags} ${extensions && "-crlexts more"}`, extensions),
    toDer(pem: Buffer): Buffer {
      write("list.pem", String(pem));
      run("crl -in list.pem -outform DER -out list.der");
      return readFileSync(join(cwd, "list.der"));
    },
  };
}

type Answer = Buffer | ((response: ServerResponse) => unknown);

/** Serves `answer`, which the test may replace, until the test ends. */
export async function serveList(answer: Answer) {
  const server = createServer((_, response) => {
    served.requests++;
    if (typeof served.answer === "function") served.answer(response);
    else response.end(served.answer);
  });
  onTestFinished(() => server.close().closeAllConnections());
  const port = await listenLocally(server);
  const served = { answer, requests: 0, port, url: `http://127.0.0.1:${port}/ca.crl` };
  return served;
}
