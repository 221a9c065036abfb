/** What clients of S3 and KMS share: their way out, and credentials without static keys. */
import { readFileSync } from "node:fs";
import { defaultProvider } from "@aws-sdk/credential-provider-node";
import { fromTokenFile } from "@aws-sdk/credential-provider-web-identity";
import { tryParseJson } from "../../json.ts";
import { createOutgoingAgent } from "./agent.ts";
import { readOutgoingSettings } from "./settings.ts";

/** As many as the SDK's own agents allow. */
const maxSockets = 50;
const tokenServiceTimeouts = { connectionTimeout: 15_000, requestTimeout: 15_000, throwOnRequestTimeout: true };

/** Returns options of a client's `requestHandler`. */
export const awsAgents = () => ({
  httpAgent: createOutgoingAgent("http:", { maxSockets }),
  httpsAgent: createOutgoingAgent("https:", { maxSockets }),
});

/**
 * Returns a client's `credentials`: those of the role, or else of whatever identity the platform gives the pod. The
 * client asks again five minutes before they expire. The provider rejects with words that hold no token.
 */
export function workloadCredentials(region: string, roleArn: string | undefined) {
  const { tokenFile, tokenService } = readOutgoingSettings();
  const requestHandler = { ...awsAgents(), ...tokenServiceTimeouts };
  const clientConfig = { region, requestHandler, ...(tokenService !== undefined && { endpoint: tokenService }) };
  // Each of the SDK's providers has a cache of its own, which hides a failed renewal and hands out expired credentials.
  // The bucket or key would then be blamed for the token service's fault, so every renewal gets a new provider.
  const newProvider = () =>
    roleArn === undefined
      ? defaultProvider({ clientConfig })
      : fromTokenFile({ roleArn, clientConfig, ...(tokenFile !== undefined && { webIdentityTokenFile: tokenFile }) });
  return () =>
    newProvider()().catch((error: Error) => {
      const text = describeFailure(error, roleArn, tokenFile).replaceAll(/eyJ[\w-]+\.[\w.-]+/g, "[token]");
      // Without the cause, no caller mistakes the token service's status for that of its own server.
      throw new Error(text);
    });
}

function describeFailure(error: Error, roleArn: string | undefined, tokenFile: string | undefined): string {
  const role = roleArn === undefined ? "the platform's role" : `the role ${roleArn}`;
  if (Object(error).$metadata?.httpStatusCode !== undefined)
    return `the token service refuses ${role}${describeBearer(tokenFile)}: ${error.name}: ${error.message}`;
  if (roleArn === undefined && error.name === "CredentialsProviderError")
    return `there are no credentials: name a role or a Secret, or have the platform give the pod's ServiceAccount an identity (${error.message})`;
  return `the token service cannot be asked for ${role}: ${error.message || error.name}`;
}

/** Names what a role's trust policy has to match; "" if the token cannot be read. */
function describeBearer(tokenFile: string | undefined): string {
  try {
    const [, claims = ""] = readFileSync(tokenFile ?? "", "ascii").split(".");
    const { sub, aud } = Object(tryParseJson(Buffer.from(claims, "base64url").toString()));
    return sub ? ` to ${sub} with the audience ${aud}` : "";
  } catch {
    return "";
  }
}
