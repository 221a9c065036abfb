/** SoftHSM2, a PKCS #11 device in files, for tests without hardware. The suite `extensions` installs it. */
import { execFileSync } from "node:child_process";
import { createPrivateKey } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export const softHsmModule = "/usr/lib/softhsm/libsofthsm2.so";
/** A module of OpenSC that logs every call to another module. */
const spy = ["x86_64", "aarch64"].map((machine) => `/usr/lib/${machine}-linux-gnu/pkcs11-spy.so`).find(existsSync);

/** Title suffix of tests that are skipped without SoftHSM2. */
export const needsSoftHsm = "needs `apt-get install softhsm2 opensc`";
export const hasSoftHsm = existsSync(softHsmModule) && spy !== undefined;

export const userPin = "471147";

export interface SoftHsm {
  /** Environment in which processes find the token; processes started from this one have it already. */
  readonly env: Readonly<Record<string, string>>;
  /** File with the PIN. */
  readonly pinFile: string;
  readonly addToken: (label: string) => void;
  readonly addKey: (token: string, object: string, seed: Uint8Array) => void;
  readonly removeKey: (token: string, object: string) => void;
  /** Returns the content of a key file. */
  readonly uri: (token: string, object: string) => string;
  /** Returns the number of logins so far, successful or not. */
  readonly logins: () => number;
  readonly close: () => void;
}

export function createSoftHsm(): SoftHsm {
  const directory = mkdtempSync(join(tmpdir(), "softhsm-"));
  const at = (name: string) => join(directory, name);
  mkdirSync(at("tokens"));
  writeFileSync(at("softhsm2.conf"), `directories.tokendir = ${at("tokens")}\nlog.level = ERROR\n`);
  writeFileSync(at("pin"), `${userPin}\n`);
  const env = { SOFTHSM2_CONF: at("softhsm2.conf"), PKCS11SPY: softHsmModule, PKCS11SPY_OUTPUT: at("calls") };
  Object.assign(process.env, env);
  const run = (program: string, ...args: readonly string[]) => execFileSync(program, args, { stdio: "pipe" });
  return {
    env,
    pinFile: at("pin"),
    addToken: (label) =>
      void run("softhsm2-util", "--init-token", "--free", "--label", label, "--pin", userPin, "--so-pin", "0000"),
    addKey(token, object, seed) {
      const der = Buffer.concat([Buffer.from("302e020100300506032b657004220420", "hex"), seed]);
      const key = createPrivateKey({ key: der, format: "der", type: "pkcs8" });
      writeFileSync(at("key.pem"), key.export({ format: "pem", type: "pkcs8" }));
      const id = Buffer.from(object).toString("hex");
      run(
        "softhsm2-util",
        "--import",
        at("key.pem"),
        "--token",
        token,
        "--label",
        object,
        "--id",
        id,
        "--pin",
        userPin,
      );
    },
    removeKey(token, object) {
      const login = ["--module", softHsmModule, "--token-label", token, "--login", "--pin", userPin];
      for (const type of ["privkey", "pubkey"])
        run("pkcs11-tool", ...login, "--delete-object", "--type", type, "--label", object);
    },
    uri: (token, object) => `pkcs11:token=${token};object=${object}?module-path=${spy}&pin-source=file:${at("pin")}`,
    logins: () => (existsSync(at("calls")) ? readFileSync(at("calls"), "utf8").split(": C_Login\n").length - 1 : 0),
    close() {
      for (const name of Object.keys(env)) delete process.env[name];
      rmSync(directory, { recursive: true });
    },
  };
}
