/** Why a member cannot be reached at an address, with the advice that status shows. */
export const dialFailures = {
  InvalidAddress: "the address is malformed",
  NoSuchName: "the name does not resolve",
  NoRoute: "there is no route to the address; check that both clusters have its IP family",
  Refused: "the connection is refused: nothing listens on the port",
  Silent: "there is no answer; check firewalls and NetworkPolicies",
  Closed: "the connection is closed without an answer, as by a load balancer without a backend",
  WrongKey: "a validator with another key answers",
  NoHybridKeyExchange: "the peer has no hybrid key exchange; validators need X25519MLKEM768",
  Rejected: "the validator answers but does not accept this one, perhaps because it is behind",
  ProxyHeader: "a load balancer sends a PROXY header; turn the PROXY protocol off",
  TlsRouter: "a proxy terminates TLS or routes by server name (SNI); forward plain TCP",
  OtherProtocol: "something other than a validator answers",
} as const;

export type DialFailure = keyof typeof dialFailures;
