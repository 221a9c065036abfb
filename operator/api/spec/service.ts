/** Settings of a Service that clients outside the cluster call: a seat's, or the gateways'. */
import { z } from "zod";
import { annotations, setOf, text, withFieldRules } from "./schema-field-builders.ts";

const sourceRange = () =>
  text(
    /^[0-9a-f.:]+[/][0-9]+$/,
    43,
    "must be the first address of a network with its prefix length, such as 192.0.2.0/24 or 2001:db8::/32",
    "isCIDR(self) && cidr(self) == cidr(self).masked()",
  );

/** `typeDescription` says which Services the type is about. Give the object that has them `withServiceRules`. */
export const serviceFields = (typeDescription: string) => ({
  type: z.enum(["ClusterIP", "NodePort", "LoadBalancer"]).default("ClusterIP").meta({ description: typeDescription }),
  annotations: annotations(32).meta({ description: "Annotations of the Service." }),
  loadBalancerSourceRanges: setOf(sourceRange(), 128)
    // To Kubernetes an empty list means everyone, which is the opposite of what it seems to say.
    .min(1, "must list a network. Remove the field to admit every address")
    .optional()
    .meta({
      description:
        "Networks from which the load balancer accepts connections, if its provider supports that. Only with LoadBalancer. Default: every address.",
    }),
  loadBalancerClass: text(
    /^([a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*[/])?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/,
    253,
    "must be the name of a class, such as service.k8s.aws/nlb",
  )
    .optional()
    .meta({
      description:
        "Which controller provides the load balancer. Only with LoadBalancer. An existing load balancer keeps its class until you delete its Service. Default: the cluster's own.",
    }),
  externalTrafficPolicy: z.enum(["Cluster", "Local"]).optional().meta({
    description:
      "Local: only nodes with a pod of the Service take connections from outside, and the pod sees the client's address. Not with ClusterIP. Default: Cluster.",
  }),
});

export type ServiceSettings = z.infer<z.ZodObject<ReturnType<typeof serviceFields>>>;

const needsLoadBalancer = (field: string) => ({
  field,
  cel: `!has(self.${field}) || self.?type.orValue('') == 'LoadBalancer'`,
  message: "Only a load balancer has this. Set type to LoadBalancer, or remove it.",
});

/** Refuses what Kubernetes would refuse in the Service. */
export const withServiceRules = <Schema extends z.ZodObject>(schema: Schema): Schema =>
  withFieldRules(schema, [
    needsLoadBalancer("loadBalancerSourceRanges"),
    needsLoadBalancer("loadBalancerClass"),
    {
      field: "externalTrafficPolicy",
      cel: "!has(self.externalTrafficPolicy) || self.?type.orValue('ClusterIP') != 'ClusterIP'",
      message: "A ClusterIP Service gets no traffic from outside. Set type to LoadBalancer or NodePort, or remove it.",
    },
  ]);
