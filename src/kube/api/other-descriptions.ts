/** Descriptions of all types other than pods, in the format that `descriptions.ts` reads. */
export const otherDescriptions = `
meta.ObjectMeta Identity and bookkeeping fields that every stored object has.
  annotations Free-form key-value data for tools and people. Selectors cannot match on it.
  creationTimestamp Time of creation, set by the server.
  deletionGracePeriodSeconds Grace period of a deletion in progress, in seconds.
  deletionTimestamp Set by the server once deletion is requested; marks the end of the grace period.
  finalizers Cleanup tasks that block deletion. Each controller removes its entry when done.
  generateName Prefix to which the server appends a random suffix when name is empty.
  generation Counter that rises with each change of the desired state.
  labels Key-value pairs that selectors match on.
  managedFields Which field manager owns which fields; used by server-side apply.
  name Unique among objects of this kind in the namespace. Immutable.
  namespace Namespace of the object; empty if it is cluster-scoped.
  ownerReferences Owners of the object. It is garbage collected when all of them are deleted.
  resourceVersion Version of the stored object. An update with a stale value fails with a conflict.
  selfLink No longer set.
  uid Server-assigned ID that is never reused, even for an object of the same name.
meta.LabelSelector Selects objects by label. An empty selector matches all; a null one, none.
  matchExpressions Label requirements, all of which must hold.
  matchLabels Labels that must all be present with these values.
meta.LabelSelectorRequirement A condition on one label.
  key Key of the label.
  operator In, NotIn, Exists or DoesNotExist.
  values Values to compare with, for In and NotIn.
meta.OwnerReference Reference to an object that owns this one.
  blockOwnerDeletion Whether a foreground deletion of the owner waits for this object.
  controller Whether this owner manages the object. At most one owner can.
meta.ListMeta Version and pagination fields of a list.
  continue Token for the next page; empty on the last page.
  remainingItemCount Number of items after this page.
  resourceVersion Version of the list, from which a watch can resume.
core.Service A stable address and DNS name for a set of pods.
core.ServiceSpec Which pods back a Service, and how clients reach them.
  allocateLoadBalancerNodePorts Whether a LoadBalancer Service also gets node ports.
  clusterIP Virtual IP inside the cluster. None makes the Service headless.
  clusterIPs All cluster IPs, one per IP family.
  externalIPs Additional IPs on which nodes accept traffic for the Service.
  externalName DNS name that an ExternalName Service resolves to.
  externalTrafficPolicy Cluster, or Local to keep external traffic on the node that received it.
  healthCheckNodePort Port on which a load balancer checks whether a node has local pods.
  internalTrafficPolicy Cluster, or Local to keep in-cluster traffic on the client's node.
  ipFamilies IPv4, IPv6 or both, primary family first.
  ipFamilyPolicy SingleStack, PreferDualStack or RequireDualStack.
  loadBalancerClass Selects the load balancer implementation.
  loadBalancerSourceRanges Client CIDRs that the load balancer admits.
  ports Ports that the Service exposes.
  publishNotReadyAddresses Whether unready pods are published as endpoints too.
  selector Labels of the backing pods. Without it, endpoints are managed separately.
  sessionAffinity None, or ClientIP to send each client to the same pod.
  type ClusterIP, NodePort, LoadBalancer or ExternalName.
core.ServicePort One port of a Service.
  appProtocol Application protocol, as a hint for proxies.
  name Name of the port; required if there are several.
  nodePort Port that every node opens for this Service port.
  port Port number on the Service's IP.
  protocol TCP, UDP or SCTP.
  targetPort Port on the pods, by number or name. Defaults to port.
core.ConfigMap Configuration for pods, as key-value pairs.
  binaryData Binary values, in base64.
  data Text values.
  immutable If true, the data can no longer be changed.
core.Secret Sensitive values such as passwords, tokens and keys.
  data Values, in base64.
  immutable If true, the data can no longer be changed.
  stringData Values as plain text. Write-only: merged into data.
  type Purpose of the Secret, which determines its required keys.
core.Namespace A group of objects, within which names are unique.
core.Node A machine that runs pods.
core.NodeSpec The desired state of a node.
  podCIDR IP range from which the node's pods get addresses.
  providerID ID of the machine at its cloud provider.
  taints Taints, which repel pods that do not tolerate them.
  unschedulable If true, no new pods are scheduled here; see kubectl cordon.
core.Taint A mark on a node that repels pods.
  effect NoSchedule, PreferNoSchedule, or NoExecute, which also evicts running pods.
core.PersistentVolumeClaim A request for storage, which gets bound to a volume.
core.PersistentVolumeClaimSpec The storage that a claim requests.
  accessModes Required access, such as ReadWriteOnce or ReadOnlyMany.
  resources Requested size.
  selector Labels that the volume must have.
  storageClassName StorageClass of the volume. Unset means the default class.
  volumeMode Filesystem or Block.
  volumeName PersistentVolume that the claim is bound to.
core.PersistentVolume Storage that outlives pods.
core.ServiceAccount An identity for processes in pods.
  automountServiceAccountToken Whether pods get a token of this account mounted by default.
  imagePullSecrets Registry credentials that the account's pods pull images with.
  secrets Secrets that the account's pods may use.
core.Event A record of something that happened to an object. Kept for an hour by default.
  count Number of occurrences.
  involvedObject Object that the event is about.
  type Normal or Warning.
core.ResourceQuota Limits on the total resource use of a namespace.
core.LimitRange Resource limits and defaults for each pod or container in a namespace.
apps.Deployment A set of identical pods, replaced gradually when their template changes.
apps.DeploymentSpec The desired pods of a Deployment, and how they are rolled out.
  minReadySeconds Seconds that a pod must stay ready to count as available.
  paused If true, template changes are not rolled out.
  progressDeadlineSeconds Seconds without progress after which a rollout is reported as failed.
  replicas Desired number of pods.
  revisionHistoryLimit Number of old revisions kept for rollback.
  selector Selects the Deployment's pods. Immutable.
  strategy How new pods replace old ones.
  template Template from which the pods are created.
apps.DeploymentStrategy How new pods replace old ones.
  rollingUpdate Limits on how many pods are replaced at a time.
  type RollingUpdate, or Recreate, which stops all old pods first.
apps.RollingUpdateDeployment The pace of a rolling update, in pods or as a percentage.
  maxSurge How many pods may exist above the desired number.
  maxUnavailable How many of the desired pods may be unavailable.
apps.ReplicaSet Keeps a number of identical pods running. Usually created by a Deployment.
apps.StatefulSet A set of pods that each keep a stable name and their own storage.
apps.StatefulSetSpec The desired pods and volumes of a StatefulSet.
  podManagementPolicy OrderedReady to start and stop pods one at a time, or Parallel.
  serviceName Headless Service that gives the pods their DNS names.
  updateStrategy How pods are replaced when the template changes.
  volumeClaimTemplates PersistentVolumeClaims to create for each pod.
apps.DaemonSet Runs one pod on every node, or on selected nodes.
batch.Job Runs pods until a given number of them succeed.
batch.JobSpec The pods of a Job, and when it counts as complete or failed.
  activeDeadlineSeconds Seconds after which an unfinished Job fails.
  backoffLimit Number of pod failures tolerated before the Job fails.
  completionMode NonIndexed, or Indexed to give each pod its own index.
  completions Number of pods that must succeed.
  manualSelector If true, the selector is not generated, and must not match other pods.
  parallelism Maximum number of pods that run at once.
  podFailurePolicy Which pod failures are counted, ignored, or fail the Job at once.
  suspend If true, the Job runs no pods.
  ttlSecondsAfterFinished Seconds after which a finished Job is deleted. Unset means never.
batch.CronJob Creates Jobs on a schedule.
batch.CronJobSpec The schedule and Job template of a CronJob.
  concurrencyPolicy What happens if the previous Job still runs: Allow, Forbid or Replace.
  failedJobsHistoryLimit Number of failed Jobs to keep.
  jobTemplate Template from which the Jobs are created.
  schedule Cron expression: minute, hour, day of month, month and weekday.
  startingDeadlineSeconds How many seconds late a Job may still start.
  successfulJobsHistoryLimit Number of successful Jobs to keep.
  suspend If true, no new Jobs start.
  timeZone IANA time zone of the schedule.
networking.Ingress Routes external HTTP requests to Services, by host and path.
networking.IngressSpec The routing rules of an Ingress.
  defaultBackend Backend for requests that match no rule.
  ingressClassName IngressClass of the controller that implements it.
  rules Hosts and paths, with their backends.
  tls TLS certificates, by host.
networking.IngressRule The routing for one host.
  host Host name to match; a leading * matches one DNS label. Unset matches all.
networking.HTTPIngressPath A path and its backend.
  backend Where matching requests are sent.
  path URL path to match, as pathType specifies.
  pathType Exact, Prefix, or ImplementationSpecific.
networking.NetworkPolicy Restricts the network traffic to and from a set of pods.
networking.NetworkPolicySpec The pods that a policy covers, and the traffic that it allows.
  egress Allowed outgoing traffic.
  ingress Allowed incoming traffic.
  podSelector Pods that the policy applies to.
  policyTypes Directions that are restricted: Ingress, Egress or both.
autoscaling.HorizontalPodAutoscaler Adjusts a workload's replica count to its load.
autoscaling.HorizontalPodAutoscalerSpec The target, metrics and bounds of an autoscaler.
  behavior Limits on the rate of scaling up and down.
  maxReplicas Highest replica count.
  metrics Metrics to track, with their target values.
  minReplicas Lowest replica count.
  scaleTargetRef Workload to scale.
policy.PodDisruptionBudget Limits how many pods of a set may be evicted at once.
policy.PodDisruptionBudgetSpec The pods that a budget protects, and its limit.
  maxUnavailable How many pods may be unavailable, as a number or a percentage.
  minAvailable How many pods must stay available, as a number or a percentage.
  selector Pods that the budget applies to.
rbac.Role A set of permissions within one namespace.
rbac.ClusterRole A set of permissions that can be granted cluster-wide or in any namespace.
rbac.RoleBinding Grants a role to subjects within one namespace.
rbac.ClusterRoleBinding Grants a ClusterRole to subjects cluster-wide.
rbac.PolicyRule Allows some verbs on some resources.
  apiGroups API groups of the resources. The empty string is the core group.
  nonResourceURLs URL paths that are not resources, such as /metrics.
  resourceNames Restricts the rule to objects with these names. Unset means all.
  resources Resources, such as pods or pods/log.
  verbs Allowed verbs, such as get or create.
rbac.Subject A user, group or service account that a role is granted to.
storage.StorageClass A named way of provisioning volumes.
  allowVolumeExpansion Whether claims of this class can be enlarged.
  parameters Options passed to the provisioner.
  provisioner Driver that creates the volumes.
  reclaimPolicy What happens to a volume when its claim is deleted: Delete or Retain.
  volumeBindingMode Immediate, or WaitForFirstConsumer to provision when a pod needs it.
apiextensions.CustomResourceDefinition Adds a new kind of object to the API.
apiregistration.APIService Registers an API group version that another server serves.
`
