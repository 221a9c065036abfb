import { X509Certificate } from "node:crypto";
import { generateKeyPairFromSeed } from "@libp2p/crypto/keys";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { verifyPeerCertificate } from "@libp2p/tls/utils";
import { expect, test, vi } from "vitest";
import { createCertificate } from "./tls.ts";

test.each([2001, 2200])("a peer takes a new certificate even if its date is in the year %i", async (year) => {
  const key = await generateKeyPairFromSeed("Ed25519", new Uint8Array(32));
  const { cert } = await createCertificate(key);
  const date = vi.spyOn(Date, "now").mockReturnValue(Date.UTC(year));
  const peer = await verifyPeerCertificate(new X509Certificate(cert).raw).finally(() => date.mockRestore());
  expect(peer.toString()).toBe(peerIdFromPrivateKey(key).toString());
});
