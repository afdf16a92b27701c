/** Descriptions of all types other than pods, in the format that `descriptions.ts` reads. */
export const wordsOfOthers = `
meta.ObjectMeta What all objects have: who they are, and what is noted on them.
  annotations Notes for programs and people, which select nothing.
  creationTimestamp When it was made.
  deletionGracePeriodSeconds How long it has from deletionTimestamp on.
  deletionTimestamp Since when it is on its way out.
  finalizers Who has something to do before it goes. It stays until they have taken themselves off.
  generateName What its name begins with, where the server makes the rest.
  generation Counts the changes to what is wanted of it.
  labels Marks by which it is selected.
  managedFields Who wrote which of its fields last.
  name Its name, which no other of its kind in its namespace has, and which stays.
  namespace Where it is, and where its name counts.
  ownerReferences Whom it belongs to. It goes when all of them are gone.
  resourceVersion Which version this is. A write that names another is refused.
  selfLink Nobody fills it in any more.
  uid Who it is, once and for all: no other object has had it.
meta.LabelSelector Objects with certain labels. An empty one selects all, none at all selects none.
  matchExpressions Conditions on labels; all must hold.
  matchLabels Labels with their values; all must be there.
meta.LabelSelectorRequirement A condition on a label.
  key The label.
  operator In, NotIn, Exists or DoesNotExist.
  values For In and NotIn: the values.
meta.OwnerReference An object that another one belongs to.
  blockOwnerDeletion Whether the owner waits for it when it is deleted in the foreground.
  controller Whether the owner manages it. Only one can.
meta.ListMeta What all lists have.
  continue What to ask for the rest with, where there is more.
  remainingItemCount How many there still are.
  resourceVersion The version from which a watch goes on where the list ends.
core.Service One address and name for pods that are selected by labels.
core.ServiceSpec Which pods it stands for, and how they are reached.
  allocateLoadBalancerNodePorts Whether a LoadBalancer gets ports on nodes, too.
  clusterIP Its address in the cluster. None gives it a name alone.
  clusterIPs All its addresses, one a family.
  externalIPs Addresses that nodes take its traffic at, besides.
  externalName The name that an ExternalName leads to.
  externalTrafficPolicy Local leaves traffic from outside on the node that it came to.
  healthCheckNodePort Where a balancer asks a node whether it has such pods.
  internalTrafficPolicy Local leaves traffic from inside on its node.
  ipFamilies IPv4, IPv6 or both, the main one first.
  ipFamilyPolicy Whether it has one family or two.
  loadBalancerClass Who provides the load balancer.
  loadBalancerSourceRanges From where the load balancer takes traffic.
  ports The ports that it has.
  publishNotReadyAddresses Whether pods count that are not ready.
  selector Labels of its pods. Without it somebody else says where it leads.
  sessionAffinity ClientIP leads a client to the same pod each time.
  type ClusterIP, NodePort, LoadBalancer or ExternalName.
core.ServicePort A port of a service.
  appProtocol What is spoken there, for those who look into it.
  name What it is called; needed where there are several.
  nodePort The port that all nodes open for it.
  port Its number at the service's address.
  protocol TCP, UDP or SCTP.
  targetPort The port of the pods, by number or name; the same number unless said.
core.ConfigMap Settings for programs, as keys and texts.
  binaryData Values that are no text, in base64.
  data The settings.
  immutable Whether they can never change.
core.Secret What not everybody should read: passwords, tokens, keys.
  data The values, in base64.
  immutable Whether they can never change.
  stringData The same as plain text, for writing alone.
  type What it is for, which says the keys that it must have.
core.Namespace A place for objects, whose names count in it.
core.Node A machine that runs pods.
core.NodeSpec What is wanted of a node.
  podCIDR The network that its pods have addresses of.
  providerID Who it is to whoever provides the machine.
  taints What keeps pods away that do not tolerate it.
  unschedulable Whether it takes no new pods; see kubectl cordon.
core.Taint A mark on a node that keeps pods away.
  effect NoSchedule, PreferNoSchedule or NoExecute, which drives off those that run.
core.PersistentVolumeClaim A wish for storage, and then the volume that fulfils it.
core.PersistentVolumeClaimSpec What storage is wanted.
  accessModes By how many it is read and written.
  resources How much of it.
  selector Labels that the volume must have.
  storageClassName Who makes the volume; the default class unless said.
  volumeMode Filesystem or Block.
  volumeName The volume that it has.
core.PersistentVolume Storage that outlives pods.
core.ServiceAccount Whom programs in pods act as.
  automountServiceAccountToken Whether pods find its token by themselves.
  imagePullSecrets With what its pods fetch their images.
  secrets Secrets that its pods may use.
core.Event Something that happened to an object. It is forgotten after an hour.
  count How often it happened.
  involvedObject The object.
  type Normal or Warning.
core.ResourceQuota How much a namespace may use.
core.LimitRange What each pod or container of a namespace may use, and uses unless it says so.
apps.Deployment Pods that are alike, replaced step by step when their template changes.
apps.DeploymentSpec What pods there should be, and how they are replaced.
  minReadySeconds How long a pod must have been ready before it counts.
  paused Whether changes of the template wait.
  progressDeadlineSeconds After so long without progress it counts as stuck.
  replicas How many pods there should be.
  revisionHistoryLimit How many older versions can be gone back to.
  selector The pods that are its own. It cannot change.
  strategy How old pods give way to new ones.
  template What its pods are.
apps.DeploymentStrategy How old pods give way to new ones.
  rollingUpdate How many at a time.
  type RollingUpdate, or Recreate, which ends all old ones first.
apps.RollingUpdateDeployment How many pods change at a time, as a number or in percent.
  maxSurge How many there may be too many.
  maxUnavailable How many may be missing.
apps.ReplicaSet A number of pods that are alike. Deployments make them.
apps.StatefulSet Pods that are alike but for a name and storage of their own, which they keep.
apps.StatefulSetSpec What pods there should be, and what each has.
  podManagementPolicy Whether they come and go one after another, or all at once.
  serviceName The headless service that gives them their names.
  updateStrategy How they are replaced.
  volumeClaimTemplates Claims that each of them gets.
apps.DaemonSet A pod on each node, or on some of them.
batch.Job Pods that work until enough of them have succeeded.
batch.JobSpec What is to be done, and when that is enough.
  activeDeadlineSeconds After so long it has failed.
  backoffLimit How often pods may fail before it has failed.
  completionMode Indexed gives each pod a number of its own.
  completions How many pods must succeed.
  manualSelector Whether its writer sees to it that its selector selects no other pods.
  parallelism How many may run at a time.
  podFailurePolicy Which failures count, and which end it at once.
  suspend Whether it waits.
  ttlSecondsAfterFinished How long after its end it is deleted; never unless said.
batch.CronJob A job that begins at set times.
batch.CronJobSpec When, and what.
  concurrencyPolicy Whether a job may begin while the last one runs, waits for it, or replaces it.
  failedJobsHistoryLimit How many failed jobs are kept.
  jobTemplate What the jobs are.
  schedule When, as cron has it: minute, hour, day, month and weekday.
  startingDeadlineSeconds How late a job may still begin.
  successfulJobsHistoryLimit How many jobs that succeeded are kept.
  suspend Whether no more begin.
  timeZone Whose clock the schedule goes by.
networking.Ingress Which services are reached from outside over HTTP, by host and path.
networking.IngressSpec Where requests go.
  defaultBackend Where those go that no rule is for.
  ingressClassName Who serves it.
  rules Hosts and paths, and where they lead.
  tls Certificates for hosts.
networking.IngressRule What becomes of requests for a host.
  host The host; *.example.com stands for one more word. All unless said.
networking.HTTPIngressPath A path, and where it leads.
  backend Where it leads.
  path What requests begin with, or are.
  pathType Exact, Prefix, or ImplementationSpecific.
networking.NetworkPolicy Who may talk to some pods, and to whom they may.
networking.NetworkPolicySpec Which pods it is about, and what they may.
  egress Whom they may talk to.
  ingress Who may talk to them.
  podSelector The pods that it is about.
  policyTypes Whether it is about Ingress, Egress or both.
autoscaling.HorizontalPodAutoscaler Scales something by how busy its pods are.
autoscaling.HorizontalPodAutoscalerSpec What is scaled, by what, and how far.
  behavior How fast it goes up and down.
  maxReplicas The most pods.
  metrics What is measured, and what it should be.
  minReplicas The fewest pods.
  scaleTargetRef What is scaled.
policy.PodDisruptionBudget How many of some pods may be sent away at a time.
policy.PodDisruptionBudgetSpec Which pods, and how many.
  maxUnavailable How many may be missing, as a number or in percent.
  minAvailable How many must stay.
  selector The pods that it is about.
rbac.Role What may be done in a namespace.
rbac.ClusterRole What may be done everywhere, or in whichever namespace it is bound.
rbac.RoleBinding Who has a role in a namespace.
rbac.ClusterRoleBinding Who has a role everywhere.
rbac.PolicyRule What may be done to what.
  apiGroups The groups that the resources are of; an empty text is the core group.
  nonResourceURLs Paths that are no objects, as /metrics.
  resourceNames Single objects; all unless said.
  resources Resources, as pods or pods/log.
  verbs What may be done, as get or create.
rbac.Subject Somebody who has a role.
storage.StorageClass A way in which volumes are made.
  allowVolumeExpansion Whether claims may grow.
  parameters What whoever makes them is told.
  provisioner Who makes them.
  reclaimPolicy What becomes of a volume when its claim goes.
  volumeBindingMode Whether a volume is made at once, or for the first pod that needs it.
apiextensions.CustomResourceDefinition A kind of objects that is added to this API.
apiregistration.APIService A part of this API that another server serves.
`
