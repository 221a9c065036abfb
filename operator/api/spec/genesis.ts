/** The start of a chain: institutions, accounts and governance. */
import { z } from "zod";
import { currencies } from "../../../protocol/ledger/state/accounts/currencies.ts";
import { mapAmounts, mapFlags, mapLimits } from "../../../protocol/ledger/state/accounts/settings.ts";
import { defaultControls, latePaymentChoices } from "../../../protocol/ledger/state/institutions/controls.ts";
import { leiPattern } from "../../../protocol/ledger/state/institutions/lei.ts";
import { secondReferences } from "../../../protocol/ledger/state/institutions/second-reference.ts";
import { access } from "./access.ts";
import { amount, amountRules } from "./amounts.ts";
import {
  anyText,
  bic,
  hex,
  integer,
  listMap,
  residencyZone,
  setOf,
  shortName,
  text,
  withFieldRules,
} from "./schema-field-builders.ts";

/** Order in which lists are sorted when they are read, because an API server compares them without their order. */
const by =
  <Entry>(key: (entry: Entry) => string) =>
  (a: Entry, b: Entry) =>
    key(a) < key(b) ? -1 : 1;

const codes = currencies.map(({ code }) => code);
const publicKey = () => hex(32, "an ed25519 public key");
const currency = () =>
  text(new RegExp(`^(${codes.join("|")})$`), 3, "must be a currency of ISO 4217 such as EUR").meta({
    description: "ISO 4217 code.",
  });

const party = text(
  /^([A-Z0-9]{4}[A-Z]{2}[A-Z0-9]{5}|[A-Z]{5}\/[A-Z0-9]{1,34}(\*|[A-Z0-9]))$/,
  41,
  "must be a BIC of 11 characters, or a clearing system and a member's number such as USABA/021000021",
);

const institutionSchema = z.strictObject({
  bic: bic().meta({ description: "BIC, 11 characters." }),
  name: anyText(140).default("").meta({ description: "Display name of the institution." }),
  lei: text(leiPattern, 20, "must be an LEI of 20 characters").optional().meta({
    description:
      "Legal Entity Identifier (ISO 17442), by which the other banks screen the institution. Governance changes it with `set-lei`.",
  }),
  secondReference: z.enum(secondReferences).optional().meta({
    description:
      "Element that identifies the institution's payments beside their UETR: `EndToEndId` for Pix, `none` if it reuses both. Governance changes it with `set-second-reference`. Default: `TxId`.",
  }),
  zone: residencyZone()
    .optional()
    .meta({ description: "Residency zone of the institution's private data, such as EU. Default: none." }),
  key: publicKey().optional().meta({
    description:
      "Ed25519 or hybrid public key of the institution, hexadecimal. It may be left out only with `trialKeys`, or on the devnet.",
  }),
  access,
  approveEntries: z.boolean().optional().meta({
    description: "First value of the control: what a person enters waits for another person's approval.",
  }),
  approveReleases: z.boolean().optional().meta({
    description: "First value of the control: the release of a sanctions hold needs two officers.",
  }),
  latePayments: z.enum(latePaymentChoices).optional().meta({
    description:
      "First value of the control: whether a payment that misses the business day that it names is rejected, or settles on the next one. Default: `reject`.",
  }),
  home: shortName().optional().meta({
    description:
      "Alpha. Shard in which the institution pays. Governance changes it with `set-home`. Default: this swarm.",
  }),
  reachableParties: setOf(party, 50).default([]).meta({
    description:
      "Agents that are paid through the institution: BICs of banks behind it, or a clearing system's code with the agent's number there, such as `USABA/021000021`. `INFSC/QSWC0*` stands for all numbers that begin with `QSWC0`. The institution's own branches need no entry. Governance can add more later.",
  }),
});

const accountFields = z.strictObject({
  institution: bic().meta({
    description: "BIC of the institution that owns the account, one of `genesis.institutions`.",
  }),
  currency: currency(),
  name: text(/^([A-Za-z0-9][A-Za-z0-9-]*)?$/, 34, "must be letters, digits and hyphens")
    .default("")
    .meta({
      description: "Name of a further account in the currency, for liquidity transfers. Default: the main account.",
    }),
  iban: text(/^[A-Z]{2}[0-9]{2}[A-Z0-9]{1,30}$/, 34, "must be an IBAN without spaces")
    .optional()
    .meta({ description: "IBAN of the account in statements and liquidity transfers." }),
  ...mapFlags((_, description) => z.boolean().default(false).meta({ description })),
  balance: amount().default("0").meta({ description: "Opening balance, in the currency's major unit." }),
  ...mapAmounts((_, description) =>
    amount()
      .default("0")
      .meta({ description: `${description} In the currency's major unit.` }),
  ),
  ...mapLimits((_, description) =>
    amount()
      .optional()
      .meta({ description: `${description} In the currency's major unit. Default: no limit.` }),
  ),
});

const accountSchema = withFieldRules(accountFields, amountRules);

const delegateLimit = z.strictObject({
  currency: currency(),
  payment: amount().meta({
    description: "Largest single payment that the delegate may sign, in the currency's major unit.",
  }),
  day: amount().optional().meta({
    description:
      "Maximum amount that the delegate may sign for one bank in one business day, in the currency's major unit. Default: no limit besides the account's.",
  }),
});

const delegate = z
  .strictObject({
    key: publicKey().optional().meta({
      description:
        "Ed25519 or hybrid public key of the delegate, hexadecimal. It may be left out only with `trialKeys`, or on the devnet.",
    }),
    limits: listMap(delegateLimit, ["currency"], 64)
      .min(1)
      .overwrite((all) => all.toSorted(by(({ currency }) => currency)))
      .meta({ description: "Limits by currency. The delegate cannot sign payments in any other currency." }),
    decides: z
      .boolean()
      .default(false)
      .meta({ description: "Let the delegate also sign decisions that accept, reject or cancel pending payments." }),
  })
  .optional()
  .meta({
    description:
      "The gateways' own key (`delegate.hex` in the Secret of the institutions' keys). One signature of it covers single payments of several institutions, up to these limits. It starts as the delegate of every institution, and each may revoke it at any time. If unset, institutions can name it later with the governance transaction `delegate-institution`.",
  });

const governance = z
  .strictObject({
    threshold: integer(1, 32)
      .default(1)
      .meta({ description: "Number of signatures that a governance transaction needs." }),
    keys: setOf(publicKey(), 32).default([]).meta({
      description:
        "Ed25519 or hybrid public keys that govern money, institutions and these keys themselves. If empty, none of these can ever change. Validators are also governed by the operator's key (`authority.keySecretName`).",
    }),
    proofs: setOf(z.string().max(7_500), 32).optional().meta({
      description:
        "For each key, what its holder has printed with `swarm key prove FILE --chain NAME`. No chain is founded without them, so that a mistyped key cannot lock governance out. They are not read afterwards, and may then expire.",
    }),
  })
  .prefault({})
  .meta({ description: "Who may change money, institutions and governance later." });

const keyApproval = z
  .strictObject({
    owner: publicKey().meta({
      description:
        "Ed25519 or hybrid public key that approves, and may name another operator. Keep its private key outside the cluster. With `site`, it must be `site.owner`.",
    }),
  })
  .optional()
  .meta({
    description:
      "Makes the chain refuse to give more than F power in a day to validator keys that the owner has not approved with `swarm governance approve-keys` (docs/operations/stolen-keys.md). If unset, the operator's key alone can replace every validator.",
  });

const controls = z
  .strictObject({
    delaySeconds: integer(1, 90 * 86_400)
      .optional()
      .meta({
        description: `How long a change that weakens a control waits, and can be cancelled. Default: ${defaultControls.delaySeconds}, which is three days.`,
      }),
    retentionDays: integer(1, 36_500)
      .optional()
      .meta({ description: `Days for which archives keep blocks. Default: ${defaultControls.retentionDays}.` }),
    personalDataDays: integer(1, 36_500)
      .optional()
      .meta({
        description: `Days for which archives keep the names and accounts in a bank's payments. Default: ${defaultControls.personalDataDays}.`,
      }),
  })
  .optional()
  .meta({
    description:
      "First controls of all `institutions`. Their zones, screening, webhooks and header signers begin as `gateway.institutions` has them. Later only `set-controls` changes any of these (docs/operations/controls.md).",
  });

/** A settlement account of one institution in one currency. */
export type Account = z.infer<typeof accountSchema>;

/** Returns the text that is unique among a chain's accounts. */
export const accountId = ({
  institution,
  currency,
  name = "",
}: Pick<Account, "institution" | "currency"> & { readonly name?: string | undefined }) =>
  `${institution} ${currency} ${name}`.trimEnd();

/** Returns the accounts in the order of a genesis document. */
export const sortAccounts = (accounts: readonly Account[]) => accounts.toSorted(by(accountId));

/** `spec.genesis`. The lists are limited because an object on an API server holds about a megabyte. */
export const genesis = z.strictObject({
  institutions: listMap(institutionSchema, ["bic"], 500)
    .overwrite((all) => all.toSorted(by(({ bic }) => bic)))
    .default([])
    .meta({
      description: "Institutions that can pay: at least one, but none in a shard. Governance can add more later.",
    }),
  // No map: an optional name cannot be a key, because entries get no defaults from the API server.
  accounts: z
    .array(accountSchema)
    .max(2_000)
    .default([])
    .meta({ description: "Settlement accounts with their opening balances. Governance can open more later." }),
  controls,
  delegate,
  governance,
  keyApproval,
  expiryWindowSeconds: integer(60, 604_800)
    .default(86_400)
    .meta({ description: "Longest validity of a payment message, seconds of block time." }),
  duplicateWindowDays: integer(3, 30).default(5).meta({
    description:
      "Days for which a settled payment's UETR and second reference make a duplicate. Older settlement dates are refused. Governance can change it later. A payment's ids take up to 84 bytes of each validator's volume and 5 bytes of its memory for this long.",
  }),
});
