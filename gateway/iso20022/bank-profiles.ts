/**
 * The forms in which a bank gets reports and deliveries (docs/integration/messages.md). They are a setting of the
 * receiving bank, whereas `market-profiles.ts` applies by the codes in a payment.
 */
import { hash } from "node:crypto";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { DocumentRules, ProfileName } from "../../protocol/schemes/releases.ts";

/** A scheme's forms in one of its releases. */
export interface BankProfile extends Omit<Form, "header"> {
  readonly header: (NonNullable<Form["header"]> & { readonly version: string }) | undefined;
  readonly receiptVersion: string;
  readonly settledStatus: NonNullable<DocumentRules["settledStatus"]>;
  readonly returns: NonNullable<DocumentRules["returns"]>;
  /** Returns the code that the scheme has for one of ISO 20022's status reasons. */
  readonly reasonCodeOf: (code: string) => string;
}

/** What no release changes. */
interface Form {
  /** `ClrSys/Cd` of deliveries. */
  readonly clearingSystem?: string;
  /** The clearing system by whose numbers banks are addressed; without it, by BIC. */
  readonly memberSystem?: string;
  /**
   * With a header, each document has one transaction, which holds its own date, agents and status. `operator` names the
   * scheme's own system like an agent: adapters expect it as the sender. `service` is XML that follows `MsgDefIdr`.
   */
  readonly header?: { readonly operator: string; readonly service: string };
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

const FORMS: Readonly<Record<ProfileName, Form>> = {
  SCTInst: {},
  FedNow: {
    clearingSystem: "FDN",
    memberSystem: "USABA",
    header: { operator: `USABA/${FEDNOW}`, service: practice("FedNow_Service", "frb.fednow.01") },
    messageId: fedNowId,
  },
  Fedwire: {
    clearingSystem: "FDW",
    memberSystem: "USABA",
    header: {
      operator: "USABA/021151080",
      service: `<BizSvc>PROD</BizSvc>${practice("Fedwire_Funds_Service", "frb.fedwire.01")}`,
    },
    messageId: accountabilityId,
    hasFedwireReports: true,
  },
  T2: { clearingSystem: "TGT", header: { operator: "TRGTXETTRTG", service: "" }, hasNoReference: true },
};

/** True if each of the bank's documents has one transaction, and so each entry of its feeds. */
export const isOneEach = (profile: ProfileName | undefined): boolean =>
  profile !== undefined && FORMS[profile].header !== undefined;

/** Returns a document's identifier as a bank with this profile gets it; `time` in ms since the Unix epoch. */
export const idUnder = (profile: ProfileName | undefined, id: string, time: number): string =>
  (profile && FORMS[profile].messageId?.(id, time)) ?? id;

export const USUAL_RECEIPT_VERSION = "camt.025.001.05";

export function createProfile(name: ProfileName, rules: DocumentRules): BankProfile {
  const { header, ...form } = FORMS[name];
  const { headerVersion = "head.001.001.02", receiptVersion = USUAL_RECEIPT_VERSION, reasonCodes = [] } = rules;
  const { settledStatus = "ACSC", returns = "Several" } = rules;
  const codes = new Map(
    reasonCodes.flatMap(({ code, replaces = [] }) => [code, ...replaces].map((own) => [own, code])),
  );
  return {
    ...form,
    header: header && { ...header, version: headerVersion },
    receiptVersion,
    settledStatus,
    returns,
    reasonCodeOf: (code) => codes.get(code) ?? (codes.size === 0 ? code : "MS03"),
  };
}

/** A bank with a profile. */
export interface Recipient {
  readonly profile: BankProfile;
  /** Its BIC, or its number in the profile's `memberSystem`, e.g. `USABA/021000021`. */
  readonly agent: string;
}
