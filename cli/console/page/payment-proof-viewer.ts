/** One payment, requested by UETR: its timeline, and its proof as the steps from its receipt to the trusted genesis. */
import type { ConsoleLookup, ConsolePayment, ConsoleProofStep } from "../data-source.ts";
import { byId, html, setText } from "./dom.ts";
import { formatCount, formatMoney } from "./format.ts";
import { renderTimeline } from "./payment-timeline.ts";
import { withToken } from "./token.ts";

const uetrPattern = /^(?:[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{32})$/;

export interface ProofView {
  readonly request: (uetr: string, type?: string) => void;
}

export function createProof(): ProofView {
  const form = byId("proof-form", HTMLFormElement);
  const input = byId("proof-input", HTMLInputElement);
  const message = byId("proof-message", HTMLElement);
  const steps = byId("proof-steps", HTMLOListElement);
  const attempts = byId("attempts", HTMLElement);
  let latestRequestId = 0;

  const setStatus = (text: string, level: "wait" | "good" | "bad") => {
    message.dataset["level"] = level;
    setText(message, text);
  };

  const show = async (uetr: string, type = "") => {
    const requestId = ++latestRequestId;
    steps.replaceChildren();
    attempts.replaceChildren();
    input.toggleAttribute("aria-invalid", false);
    if (!uetrPattern.test(uetr)) {
      input.setAttribute("aria-invalid", "true");
      return setStatus("A UETR has 36 characters, such as 8a562c67-ca16-48ba-b074-65581be6f001.", "bad");
    }
    setStatus("Asking a validator for the proof", "wait");
    const query = new URLSearchParams({ uetr, ...(type && { type }) });
    const proof = await fetchProof(query);
    if (requestId !== latestRequestId) return;
    attempts.replaceChildren(...(proof.attempts ?? []).flatMap(renderAttempt));
    if (proof.kind === "none") return setStatus(proof.reason, "bad");
    setStatus("", proof.verified ? "good" : "bad");
    const target = { href: withToken(`/proof.bin?${query}`), download: `${uetr}.proof` };
    const link = html("a", target, `Download the proof (${formatCount(proof.bytes)} bytes)`);
    message.replaceChildren(html("strong", {}, proof.verdict), " ", link);
    steps.replaceChildren(...proof.steps.map(renderStep));
  };

  form.addEventListener("submit", (event) => {
    event.preventDefault();
    void show(input.value.trim().toLowerCase());
  });

  return {
    request: (uetr, type) => {
      input.value = uetr;
      byId("proof-title", HTMLElement).scrollIntoView({ block: "start" });
      input.focus({ preventScroll: true });
      void show(uetr, type);
    },
  };
}

async function fetchProof(query: URLSearchParams): Promise<ConsoleLookup> {
  try {
    const response = await fetch(withToken(`/proof?${query}`));
    return await response.json();
  } catch {
    return { kind: "none", reason: "The swarm does not answer. Is it still running?" };
  }
}

function renderAttempt(payment: ConsolePayment): readonly HTMLElement[] {
  const { amount, currency, from, to } = payment;
  const money = amount ? `${formatMoney(amount)} ${currency}` : "A payment";
  const summary = html("p", { class: "message" }, `${money} from ${from} to ${to}`);
  return [summary, renderTimeline(payment)];
}

function renderStep({ title, description, facts }: ConsoleProofStep): HTMLLIElement {
  const rows = facts.map(({ label, value }) =>
    html("div", {}, html("dt", {}, label), html("dd", {}, html("code", {}, value))),
  );
  return html("li", {}, html("h3", {}, title), html("p", {}, description), html("dl", {}, ...rows));
}
