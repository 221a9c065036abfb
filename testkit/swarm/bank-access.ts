/** The banks' access in tests. One key, which is no secret, stands behind all of it, so that it outlasts a restore in another cluster. */
import { systemAccess } from "../../lib/testing/certificates.ts";
import { openAuthority } from "../../operator/certificates/authority.ts";
import type { BankRole } from "../../protocol/ledger/state/institutions/access.ts";

/** It is the banks' authority, and also the trial client, which acts for the banks that have no `access`. */
export const testBanks = {
  certificate: `-----BEGIN CERTIFICATE-----
MIIBaTCCAQ6gAwIBAgIJAYL2vAeXp7KKMAoGCCqGSM49BAMCMBUxEzARBgNVBAMT
CnRlc3QgYmFua3MwIBcNMjAwMTAxMDAwMDAwWhgPMjExOTEyMDgwMTAwMDBaMBUx
EzARBgNVBAMTCnRlc3QgYmFua3MwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAARC
yfKrgxm7irYxhs61C8X1po/SnfwC3z65FGc8mr0aDLBv0SmZYuksWgyolLrEyfzh
8dlQNN72R2wByjYsEhYlo0UwQzASBgNVHRMBAf8ECDAGAQH/AgEAMA4GA1UdDwEB
/wQEAwIChDAdBgNVHQ4EFgQU/iB8to74g4xtGHmwUe1J9OcQEUcwCgYIKoZIzj0E
AwIDSQAwRgIhAM6VQkgTIVxAnKFWxv6OzphcDYWDvTsEC4nzHLIfz4z0AiEAlqPe
T+WARD2bHpdX6zjz1nyJxArQaG+Ht2GCLz3DDew=
-----END CERTIFICATE-----`,
  key: `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgcx7zIapV31Tq6VWQ
ZsIZ9d16+bl723ZnfBCbossjUUShRANCAARCyfKrgxm7irYxhs61C8X1po/SnfwC
3z65FGc8mr0aDLBv0SmZYuksWgyolLrEyfzh8dlQNN72R2wByjYsEhYl
-----END PRIVATE KEY-----`,
};

/** Returns the access of a bank whose system has this subject. `people`: roles by name. Each has the subject `CN=NAME`. */
export function accessFor(subject: string, people: Readonly<Record<string, BankRole[]>> = {}) {
  const { authorities, principals } = systemAccess(testBanks.certificate, subject);
  const others = Object.entries(people).map(([name, roles]) => ({ name, roles, subjects: [`CN=${name}`] }));
  return { authorities, principals: [...principals, ...others] };
}

/** Issues a certificate of the banks' authority. `subject`: RFC 4514. */
export async function issueToBank(subject: string, validMs = 90 * 86_400_000) {
  const authority = await openAuthority(testBanks.key, { subject: "CN=test banks", validMs, now: Date.now });
  const { certificate, key } = await authority!.issue({ subject: subject.split(",").reverse().join(","), validMs });
  return { cert: certificate, key };
}
