/** Keys on a real token. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { createKeyring, type Keyring } from "./keyring.ts";
import { type Signer, type SignResult, seedSigner } from "./signer.ts";
import { createSoftHsm, hasSoftHsm, needsSoftHsm, type SoftHsm, userPin } from "./testing/softhsm.ts";

const seed = Buffer.alloc(32, 5);
const bytes = Buffer.from("pay");
const publicKeyOf = ({ publicKey }: Signer) => Buffer.from(publicKey).toString("hex");
const signatureOf = (signed: SignResult) =>
  signed.kind === "signed" ? Buffer.from(signed.signature).toString("hex") : signed.reason;

/** Returns the ids of processes that hold a session. */
const sessions = () =>
  readdirSync("/proc").filter((id) => {
    try {
      const isChild = readFileSync(`/proc/${id}/stat`, "utf8").split(") ")[1]?.split(" ")[1] === String(process.pid);
      return isChild && readFileSync(`/proc/${id}/cmdline`, "utf8").includes("lib/keys/main.ts");
    } catch {
      return false;
    }
  });

describe.skipIf(!hasSoftHsm)(`a PKCS #11 token (${needsSoftHsm})`, () => {
  let device: SoftHsm;
  let keyring: Keyring;
  const open = async (object = "pay", token = "bank") => {
    const opened = await keyring.openArgument(device.uri(token, object));
    if (opened.kind === "failed") throw new Error(opened.reason);
    return opened.signer;
  };

  beforeEach(() => {
    device = createSoftHsm();
    device.addToken("bank");
    device.addKey("bank", "pay", seed);
    keyring = createKeyring();
  });
  afterEach(() => {
    keyring.close();
    device.close();
  });

  test("signs like the same key in a file; the PIN is never exposed, and all keys share one session", async () => {
    device.addKey("bank", "other", Buffer.alloc(32, 6));
    const signer = await open();
    const other = await open("other");
    const inFile = seedSigner(seed);
    expect([signer, other].map(publicKeyOf)).toEqual([seed, Buffer.alloc(32, 6)].map(seedSigner).map(publicKeyOf));
    const signed = await Promise.all([signer, inFile, other].map(async ({ sign }) => signatureOf(await sign(bytes))));
    expect(signed[0]).toBe(signed[1]);
    expect(signed[0]).not.toBe(signed[2]);
    expect(device.logins()).toBe(1);
    const [id, ...more] = sessions();
    expect(more).toEqual([]);
    for (const shown of ["cmdline", "environ"])
      expect(readFileSync(`/proc/${id}/${shown}`, "utf8")).not.toContain(userPin);
  });

  test("a wrong PIN is tried only once; a corrected one takes effect at once", async () => {
    writeFileSync(device.pinFile, "0815");
    for (let time = 0; time < 3; time++)
      expect(await keyring.openArgument(device.uri("bank", "pay"))).toMatchObject({
        reason: expect.stringMatching(/PIN/),
      });
    expect(device.logins()).toBe(1);
    writeFileSync(device.pinFile, userPin);
    await expect.poll(async () => (await keyring.openArgument(device.uri("bank", "pay"))).kind).toBe("opened");
  });

  test("a lost session is reopened, and signing succeeds", async () => {
    const signer = await open();
    for (const id of sessions()) process.kill(Number(id), "SIGKILL");
    expect(await signer.sign(bytes)).toMatchObject({ kind: "signed" });
  });

  test("closing leaves no process behind, even with pending requests", async () => {
    const signer = await open();
    const asked = signer.sign(bytes);
    keyring.close();
    await asked;
    await signer.sign(bytes);
    await expect.poll(sessions).toEqual([]);
  });

  test("a key that takes over another's label does not sign for it, and works once reopened", async () => {
    const signer = await open();
    device.removeKey("bank", "pay");
    device.addKey("bank", "pay", Buffer.alloc(32, 7));
    expect(await signer.sign(bytes)).toMatchObject({ kind: "failed" });
    expect(publicKeyOf(await open())).toBe(publicKeyOf(seedSigner(Buffer.alloc(32, 7))));
  });

  test("a missing token or key is named, with the available ones", async () => {
    const fails = async (text: string) => {
      const opened = await keyring.openArgument(text);
      return opened.kind === "failed" ? opened.reason : "opened";
    };
    expect(await fails(device.uri("bank", "none"))).toContain("no ed25519 key");
    expect(await fails(device.uri("none", "pay"))).toContain("bank");
    expect(await fails(device.uri("bank", "pay").replace("pkcs11-spy", "nothing"))).toContain("nothing.so");
    expect(await fails(device.uri("bank", "pay").replace("/pin", "/no-pin"))).toContain("no-pin");
  });
});
