/**
 * The forms in which a bank gets reports and deliveries, as data (docs/integration/messages.md). They are a setting of
 * the receiving bank, whereas `market-profiles.ts` applies by the codes in a payment.
 */
import { hash } from "node:crypto";
import { dateAt } from "../../protocol/ledger/executed-keys/duplicate-window.ts";

export const PROFILE_NAMES = ["SCTInst", "FedNow", "Fedwire", "T2"] as const;
export type ProfileName = (typeof PROFILE_NAMES)[number];

export interface BankProfile {
  /** Where the rules come from. `secondary`: neither the scheme's rulebook nor its schemas were at hand. */
  readonly source: string;
  /** Whether the bank may return one payment in several parts. */
  readonly returns: "one" | "several";
  /** The status of a settled payment. */
  readonly settled: "ACSC" | "ACCP";
  /** `ClrSys/Cd` of deliveries. */
  readonly clearingSystem?: string;
  /** The clearing system by whose numbers banks are addressed; without it, by BIC. */
  readonly memberSystem?: string;
  /**
   * With a header, each document has one transaction, which holds its own date, agents and status. `operator` names the
   * scheme's own system like an agent: adapters expect it as the sender. `service` is XML that follows `MsgDefIdr`.
   */
  readonly header?: { readonly version: string; readonly operator: string; readonly service: string };
  /** Returns a document's identifier in the scheme's form; `time` in ms since the Unix epoch. */
  readonly messageId?: (id: string, time: number) => string;
  /** Only the header has the identifier, and `MsgId` is `NONREF`. */
  readonly hasNoReference?: true;
  /** Reports name a payment only by its UETR and have proprietary reasons; admi.007 acknowledges a notice. */
  readonly hasFedwireReports?: true;
}

/**
 * Returns a date, `Z` with seven letters or digits, and six digits: the form of an input message accountability data
 * (IMAD), with 56 bits of the id. The sources of real ones begin with the letter of a Reserve Bank, A to L.
 */
function accountabilityId(id: string, time: number): string {
  const bits = hash("sha256", id, "buffer");
  const source = (bits.readUIntBE(0, 6) % 36 ** 7).toString(36).toUpperCase().padStart(7, "0");
  return `${dateAt(time)}Z${source}${String(bits.readUInt32BE(6) % 1e6).padStart(6, "0")}`;
}

const FEDNOW = "021150706";
const fedNowId = (id: string, time: number) => `${dateAt(time)}${FEDNOW}${hash("sha256", id).slice(0, 18)}`;

/** True for an identifier that a profile made. */
export const isProfileId = (id: string): boolean => /^\d{8}Z[0-9A-Z]{7}\d{6}$/.test(id) || id.startsWith(FEDNOW, 8);

const practice = (service: string, id: string) =>
  `<MktPrctc><Regy>www2.swift.com/mystandards/#/group/Federal_Reserve_Financial_Services/${service}</Regy><Id>${id}</Id></MktPrctc>`;

export const BANK_PROFILES: Readonly<Record<ProfileName, BankProfile>> = {
  SCTInst: { source: "secondary: EPC122-16", returns: "one", settled: "ACCP" },
  FedNow: {
    source: "secondary: FedNow Service message specifications",
    returns: "several",
    settled: "ACSC",
    clearingSystem: "FDN",
    memberSystem: "USABA",
    header: {
      version: "head.001.001.02",
      operator: `USABA/${FEDNOW}`,
      service: practice("FedNow_Service", "frb.fednow.01"),
    },
    messageId: fedNowId,
  },
  Fedwire: {
    source: "schemas of the Fedwire Funds Service, release 2025; the rule on returns is secondary",
    returns: "several",
    settled: "ACSC",
    clearingSystem: "FDW",
    memberSystem: "USABA",
    header: {
      version: "head.001.001.03",
      operator: "USABA/021151080",
      service: `<BizSvc>PROD</BizSvc>${practice("Fedwire_Funds_Service", "frb.fedwire.01")}`,
    },
    messageId: accountabilityId,
    hasFedwireReports: true,
  },
  T2: {
    source: "secondary: T2 RTGS user detailed functional specifications",
    returns: "several",
    settled: "ACSC",
    clearingSystem: "TGT",
    header: { version: "head.001.001.01", operator: "TRGTXETTRTG", service: "" },
    hasNoReference: true,
  },
};

/** A bank with a profile. */
export interface Recipient {
  readonly profile: BankProfile;
  /** Its BIC, or its number in the profile's `memberSystem`, e.g. `USABA/021000021`. */
  readonly agent: string;
}
