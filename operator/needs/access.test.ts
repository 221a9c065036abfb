import { expect, test } from "vitest";
import { systemAccess } from "../../lib/testing/certificates.ts";
import { readSample, readSites } from "../api/testing/samples.ts";
import { createAuthority } from "../certificates/authority.ts";
import { cardInputOf } from "../sites/testing/cards.ts";
import { checkAuthorities, checkCallers } from "./access.ts";

const trial = cardInputOf(readSample("trial")).spec;
const now = Date.now();

function withAuthority(certificate: string): typeof trial {
  const institutions = [{ ...trial.genesis.institutions[0]!, access: systemAccess(certificate, "CN=payments") }];
  return { ...trial, genesis: { ...trial.genesis, institutions } };
}

test("every bank of the samples for clusters has access, with an authority that is known as a placeholder", () => {
  const sites = (["production", "consortium"] as const).flatMap((name) => [...readSites(name).sites.values()]);
  for (const manifest of [readSample("production"), readSample("crash-fault"), ...sites]) {
    const { spec } = cardInputOf(manifest);
    expect(checkCallers(spec, false)).toEqual([]);
    expect(checkAuthorities(spec, now)[0]?.message.match(/placeholder/g)).toHaveLength(
      spec.genesis.institutions.length,
    );
  }
});

test("a leaf, a garbled certificate and an expired authority found no chain", async () => {
  const validMs = 86_400_000;
  const authority = await createAuthority({ subject: "CN=bank", validMs, now: () => now });
  const leaf = await authority.issue({ subject: "CN=payments", validMs });
  const faultOf = (certificate: string, at = now) => checkAuthorities(withAuthority(certificate), at)[0]?.message;
  expect(faultOf(authority.certificate)).toBeUndefined();
  expect(faultOf(authority.certificate, now + 2 * validMs)).toContain("expired on");
  for (const unusable of [leaf.certificate, "-----BEGIN CERTIFICATE-----AAAA-----END CERTIFICATE-----"])
    expect(faultOf(unusable)).toContain("not the certificate of an authority");
});

test("a bank without access needs the trial client, unless the swarm has no gateways", () => {
  expect(checkCallers(trial, true)).toEqual([]);
  expect(checkCallers(trial, false)[0]?.message).toMatch(/^Nobody could call for QSWADEFFXXX.*without client.crt/);
  expect(checkCallers({ ...trial, gateway: { ...trial.gateway, replicas: 0 } }, false)).toEqual([]);
});
