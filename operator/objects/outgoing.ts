/** Gives a pod its part of `spec.outgoing`: one variable, and one volume that no sidecar can mount. */
import { type OutgoingSettings, outgoingVariable } from "../../lib/net/outgoing/settings.ts";
import type { Bucket } from "../api/spec/object-stores.ts";
import { defaultAudience, type Outgoing } from "../api/spec/outgoing.ts";
import { mountPath, relativePath } from "./mounts.ts";

/** What a pod reaches outside the swarm. */
export interface OutgoingUse {
  readonly settings: Outgoing | undefined;
  readonly buckets?: readonly (Bucket | undefined)[];
  /** The role with which it uses KMS. */
  readonly kmsRoleArn?: string | undefined;
}

/** The kubelet replaces a token after four fifths of this time. */
const tokenSeconds = 3_600;

const pathOf = (file: string) => `${relativePath("outgoing")}/${file}`;
const authorityFile = (index: number) => `authority-${index}.crt`;

/** Returns what the pod's own container gets; nothing if the spec asks for nothing. */
export function outgoingOfPod({ settings = {}, buckets = [], kmsRoleArn }: OutgoingUse) {
  const hasRole = kmsRoleArn !== undefined || buckets.some((bucket) => bucket?.roleArn !== undefined);
  const sources = sourcesOf(settings, hasRole);
  const value = JSON.stringify(settingsOf(settings, hasRole, kmsRoleArn));
  const asksPlatform = buckets.some((bucket) => bucket && !bucket.roleArn && !bucket.credentialsSecret);
  const hasVolume = sources.length > 0;
  return {
    env: [
      ...(value === "{}" ? [] : [{ name: outgoingVariable, value }]),
      // The SDK would fall back to the identity of the node, which nobody has granted to this swarm.
      ...(asksPlatform ? [{ name: "AWS_EC2_METADATA_DISABLED", value: "true" }] : []),
    ],
    volumes: hasVolume ? [{ name: "outgoing", projected: { sources } }] : [],
    volumeMounts: hasVolume ? [{ name: "outgoing", mountPath: mountPath("outgoing"), readOnly: true }] : [],
  };
}

function sourcesOf({ trustedAuthorities = [], proxy, workloadIdentity }: Outgoing, hasRole: boolean) {
  const authorities = trustedAuthorities.map(({ secretName, configMapName = "", key }, index) => {
    const items = [{ key, path: authorityFile(index) }];
    return secretName ? { secret: { name: secretName, items } } : { configMap: { name: configMapName, items } };
  });
  const items = ["username", "password"].map((key) => ({ key, path: `proxy-${key}` }));
  // With an audience of its own, the token is worthless at the API server.
  const audience = workloadIdentity?.audience ?? defaultAudience;
  return [
    ...authorities,
    ...(proxy?.credentialsSecret ? [{ secret: { name: proxy.credentialsSecret, items } }] : []),
    ...(hasRole ? [{ serviceAccountToken: { audience, expirationSeconds: tokenSeconds, path: "token" } }] : []),
  ];
}

function settingsOf(settings: Outgoing, hasRole: boolean, roleArn: string | undefined): OutgoingSettings {
  const { trustedAuthorities, proxy, workloadIdentity, kms } = settings;
  const credentialFiles = { username: pathOf("proxy-username"), password: pathOf("proxy-password") };
  return {
    authorityFiles: trustedAuthorities?.map((_, index) => pathOf(authorityFile(index))),
    proxy: proxy && {
      url: proxy.url,
      noProxy: proxy.noProxy ?? [],
      ...(proxy.credentialsSecret && { credentialFiles }),
    },
    tokenFile: hasRole ? pathOf("token") : undefined,
    tokenService: workloadIdentity?.tokenService,
    kms: kms?.endpoint || roleArn ? { endpoint: kms?.endpoint, roleArn } : undefined,
  };
}
