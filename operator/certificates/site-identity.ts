/** The authorities and subjects by which other sites recognise this site's clients and servers. */
import type { X509Certificate } from "node:crypto";
import { leadsTo, parseCertificates, parsePemCertificates } from "../../lib/net/site-tls.ts";
import { maxProfileSubjects, siteProfileSchema, subjectEntry } from "../../protocol/ledger/state/membership/site.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { archiverCertificates } from "../objects/archiver.ts";
import { operatorSubject, tlsSubjectOf } from "../objects/names.ts";

/** Returns `profile.subjects`: those of the components that other sites call, or that call other sites. */
export function siteSubjects(swarm: string, namespace: string, spec: ValidatorSwarmSpec): string[] {
  return [
    subjectEntry("server", tlsSubjectOf(swarm, namespace, "validator")),
    subjectEntry("gateway", tlsSubjectOf(swarm, namespace, "gateway")),
    subjectEntry("operator", operatorSubject),
    // Listed from the start, so that those who may only create a NettingAgent cause no change on the chain.
    subjectEntry("agent", tlsSubjectOf(swarm, namespace, "agent")),
    ...archiverCertificates(swarm, namespace, spec).map(({ subject }) => subjectEntry("archiver", subject)),
  ].slice(0, maxProfileSubjects);
}

/**
 * Returns `profile.authorities` from the operator's credentials (PEM), whose `ca` has both authorities during a
 * rotation. `published`: the profile's present ones, which stay until there are credentials.
 */
export function siteAuthorities(
  { ca, cert }: { readonly ca?: unknown; readonly cert?: unknown },
  published: readonly string[] = [],
): string[] {
  if (ca === undefined) return [...published];
  const known = parseCertificates(published);
  const own = parsePemCertificates(String(cert));
  return parsePemCertificates(String(ca))
    .sort((a, b) => Number(leadsTo(own, [b])) - Number(leadsTo(own, [a])))
    .map((authority) => (known.find((each) => canStandFor(each, authority)) ?? authority).raw.toString("base64"))
    .filter((encoded) => siteProfileSchema.shape.authorities.safeParse([encoded]).success)
    .slice(0, 3);
}

/** The operator signs its authority's certificate anew at each start, which must not end an epoch each time. */
function canStandFor(published: X509Certificate, current: X509Certificate): boolean {
  const halfLife = (current.validFromDate.getTime() + current.validToDate.getTime()) / 2;
  return (
    published.subject === current.subject &&
    published.publicKey.equals(current.publicKey) &&
    published.validToDate.getTime() > halfLife
  );
}
