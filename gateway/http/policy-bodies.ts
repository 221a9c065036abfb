/** What the operations on a bank's policy return. The command line reads the same schemas. */
import { z } from "zod";

const text = (description: string) => z.string().describe(description);
const selfGranted = z.boolean().optional().describe("Your own key has granted it, so it ends when that key is revoked");
const someControls = (description: string) => z.record(z.string(), z.unknown()).describe(description);

const authority = z
  .looseObject({
    name: text("Its name in your policy"),
    certificate: text("PEM"),
    revocationLists: z.array(z.string()).optional().describe("URLs from which gateways fetch its revocation list"),
    selfGranted,
  })
  .meta({ id: "Authority" });

const principal = z
  .looseObject({
    name: text("Its name in your policy, in records and in logs"),
    roles: z.array(z.string()).describe("Of `read`, `pay`, `enter`, `approve` and `screen`"),
    subjects: z.array(z.string()).optional().describe("Subjects of its certificates from your authorities"),
    authorities: z
      .array(z.string())
      .optional()
      .describe("The only authorities that may issue those. Absent: any of yours"),
    keys: z.array(z.string()).optional().describe("SHA-256 of the public keys of its self-signed certificates"),
    revokedSerials: z.array(z.string()).optional().describe("Serial numbers of its certificates that no longer count"),
    since: z
      .int()
      .optional()
      .describe("When an order added it or last ended one of its certificates, ms since the Unix epoch"),
    selfGranted,
  })
  .meta({ id: "Principal" });

const announcement = z
  .object({
    control: text("Name of the control"),
    change: someControls("The control with its next value"),
    dueAt: text("When it takes effect unless it is cancelled, RFC 3339"),
    by: text("Who has signed it: `bank` or `governance`"),
  })
  .meta({ id: "Announcement" });

export const policy = z
  .object({
    chainId: text("The chain for which orders must be signed, hexadecimal"),
    authorities: z.array(authority).describe("The certificate authorities that vouch for your systems and people"),
    principals: z.array(principal).describe("Your systems and people"),
    controls: someControls("The controls in force, by name"),
    announced: z.array(announcement).describe("Changes that weaken a control, and wait"),
  })
  .meta({ id: "Policy" });

export const caller = z
  .object({
    bic: text("The bank for which you act"),
    name: principal.shape.name,
    roles: principal.shape.roles,
    needsApproval: z.boolean().describe("True if the payments that you enter wait for a second person"),
  })
  .meta({ id: "Caller" });

export const orderOutcome = z.object({ outcome: text("`granted`") }).meta({ id: "OrderOutcome" });
