/** Descriptions of pods and their parts, in the format that `descriptions.ts` reads. */
export const wordsOfPods = `
core.Pod Containers that run together on one node, and share its network address and volumes.
core.PodSpec What a pod is made of, and where and how it runs.
  activeDeadlineSeconds After so many seconds it is stopped and has failed.
  affinity Rules by which a node is chosen or avoided.
  automountServiceAccountToken Whether its containers find a token of its service account.
  containers What runs in it: at least one. None can be added later.
  dnsConfig What its containers' resolver is told beside what dnsPolicy says.
  dnsPolicy Whom its containers ask for names.
  enableServiceLinks Whether variables tell its containers of the namespace's services.
  ephemeralContainers Containers for a look into a running pod; see kubectl debug.
  hostAliases Lines that are added to its hosts file.
  hostIPC Whether it shares the node's means of communication between processes.
  hostNetwork Whether it has the node's network, and none of its own.
  hostPID Whether it sees the node's processes.
  hostUsers Whether a user in it is the same one on the node.
  hostname What it calls itself; its own name unless said.
  imagePullSecrets Secrets of the namespace with which its images are fetched.
  initContainers Containers that run one after another, each to its end, before the others begin.
  nodeName The node that it runs on; the scheduler writes it.
  nodeSelector Labels that its node must have.
  os The operating system that its containers are for.
  overhead What it takes beside what its containers ask for.
  preemptionPolicy Whether pods of lower priority may have to go for it.
  priority How much it matters, as a number; it comes from priorityClassName.
  priorityClassName The class that says how much it matters.
  readinessGates More conditions that must hold before it counts as ready.
  resourceClaims Devices that its containers may ask for.
  restartPolicy Whether containers that have ended are started again.
  runtimeClassName The kind of runtime that runs it.
  schedulerName Who chooses its node.
  schedulingGates While there are any, no node is chosen.
  securityContext What its containers may do, where they do not say it themselves.
  serviceAccount The older name of serviceAccountName.
  serviceAccountName Whom it acts as when it asks this API.
  setHostnameAsFQDN Whether its hostname is its full name in DNS.
  shareProcessNamespace Whether its containers see each other's processes.
  subdomain What its name in DNS continues with: the name of a headless service.
  terminationGracePeriodSeconds How long its containers have to end by themselves.
  tolerations Taints of nodes that do not keep it away.
  topologySpreadConstraints How pods like it are spread over zones, nodes and the like.
  volumes Folders and files that its containers may mount.
core.PodStatus How a pod stands, as its node tells.
  conditions Whether it is scheduled, initialized, ready and so on.
  containerStatuses How each container stands.
  ephemeralContainerStatuses How each ephemeral container stands.
  hostIP The address of its node.
  hostIPs All addresses of its node.
  initContainerStatuses How each init container stands.
  message Why it is in this phase, in a sentence.
  nominatedNodeName The node where others have to go for it.
  phase Pending, Running, Succeeded, Failed or Unknown.
  podIP Its address in the cluster.
  podIPs All of its addresses, at most one a family.
  qosClass How it fares when its node runs out of something.
  reason Why it is in this phase, in a word.
  startTime When its node took it.
core.PodTemplateSpec The pod that is made of it, as often as it takes.
core.Container A program in an image, and how it runs.
  args Arguments of its command; those of the image unless said. $(NAME) stands for a variable.
  command What is run in place of the image's entry point, without a shell.
  env Variables of its environment.
  envFrom ConfigMaps and Secrets whose keys become variables.
  image The image that it runs.
  imagePullPolicy When the image is fetched anew.
  lifecycle What is done right after it has started and right before it ends.
  livenessProbe While this fails, it is started again.
  name What it is called in its pod.
  ports Ports that it listens on; others can be reached as well.
  readinessProbe While this fails, services send it nothing.
  resizePolicy Whether it starts again when its resources change.
  resources What it needs of processors, memory and the like, and what it may use at most.
  restartPolicy Of an init container: Always lets it run on beside the others.
  securityContext What it may do; it outdoes that of the pod.
  startupProbe Until this succeeds, the other probes wait.
  stdin Whether it has an input that somebody can attach to.
  stdinOnce Whether its input ends with the first who attaches to it.
  terminationMessagePath The file in which it may leave its last words.
  terminationMessagePolicy Whether the end of its log stands in for last words.
  tty Whether it has a terminal.
  volumeDevices Volumes that it sees as block devices.
  volumeMounts Where it finds the pod's volumes.
  workingDir The folder that it starts in; that of the image unless said.
core.ContainerPort A port of a container.
  containerPort Its number.
  hostIP The node's address at which hostPort is open.
  hostPort The port of the node that leads to it. Most need none.
  name What services and probes may call it.
  protocol TCP, UDP or SCTP.
core.ContainerStatus How a container stands.
  containerID Who it is to the runtime.
  imageID Which image runs, exactly.
  lastState How it ended the last time.
  ready Whether its readiness probe succeeds.
  restartCount How often it has been started again.
  started Whether its startup probe has succeeded.
  state Whether it waits, runs or has ended.
core.EnvVar A variable of a container's environment.
  name What it is called.
  value Its value, in which $(NAME) stands for an earlier variable.
  valueFrom Where its value is taken from.
core.EnvVarSource Where a variable gets its value.
  configMapKeyRef A key of a ConfigMap.
  fieldRef A field of the pod, as metadata.name or status.podIP.
  resourceFieldRef A limit or request of a container.
  secretKeyRef A key of a Secret.
core.EnvFromSource An object whose keys become variables.
  configMapRef The ConfigMap.
  prefix What their names begin with.
  secretRef The Secret.
core.ResourceRequirements What something needs, and what it may use at most.
  claims Which of the pod's resourceClaims it uses.
  limits The most that it may use.
  requests What is kept free for it; the limits unless said.
core.Probe A question that is asked of a container again and again.
  exec A command in the container, which must end with 0.
  failureThreshold So many failures one after another count.
  grpc A service that answers gRPC's health check.
  httpGet A request that must be answered with 200 to 399.
  initialDelaySeconds How long after its start it is first asked.
  periodSeconds How often it is asked.
  successThreshold So many successes one after another count.
  tcpSocket A port that must accept a connection.
  timeoutSeconds How long an answer may take.
core.HTTPGetAction A request over HTTP.
  host Who is asked; the pod's address unless said.
  httpHeaders Headers that are sent with it.
  path The path that is asked for.
  port The port, by number or by name.
  scheme HTTP or HTTPS.
core.Lifecycle What is done at the turns of a container's life.
  postStart Right after it has started.
  preStop Before it is told to end.
core.VolumeMount Where a container finds a volume.
  mountPath The path in the container.
  mountPropagation Whether what is mounted below it is seen on both sides.
  name The volume, as the pod calls it.
  readOnly Whether it can only be read.
  subPath The part of the volume that is mounted; all of it unless said.
  subPathExpr The same, with $(NAME) for variables.
core.Volume Something that containers can mount.
  configMap Files made of a ConfigMap.
  csi A volume of a CSI driver that lives with the pod.
  downwardAPI Files that tell of the pod itself.
  emptyDir An empty folder that lives as long as the pod.
  ephemeral A claim that is made for the pod, and goes with it.
  hostPath A file or folder of the node.
  name What volumeMounts call it.
  nfs A share of an NFS server.
  persistentVolumeClaim A claim of the namespace.
  projected Files from several sources in one folder.
  secret Files made of a Secret.
core.ConfigMapVolumeSource Files made of a ConfigMap: one a key, unless items choose.
core.SecretVolumeSource Files made of a Secret: one a key, unless items choose.
  secretName The Secret.
core.EmptyDirVolumeSource An empty folder.
  medium Memory keeps it in memory; nothing, on the node's disk.
  sizeLimit The most that it may hold.
core.HostPathVolumeSource A file or folder of the node.
  path Where it is there.
  type What must be there before, or is made.
core.KeyToPath A key, and the file that it becomes.
  key The key.
  mode The file's permissions.
  path The file's path in the volume.
core.SecurityContext What a container may do.
  allowPrivilegeEscalation Whether its processes may come to more rights than their parents have.
  appArmorProfile The AppArmor profile that it is held to.
  capabilities Linux capabilities that are added and taken away.
  privileged Whether it may do all that root may do on the node.
  readOnlyRootFilesystem Whether it can write to volumes alone.
  runAsGroup The group that it runs as.
  runAsNonRoot Whether it is refused where it would run as root.
  runAsUser The user that it runs as; that of the image unless said.
  seccompProfile The system calls that it may use.
core.PodSecurityContext What the containers of a pod may do, unless they say it themselves.
  fsGroup The group that owns the pod's volumes.
  fsGroupChangePolicy Whether all files of a volume are given to that group each time.
  runAsGroup The group that they run as.
  runAsNonRoot Whether they are refused where they would run as root.
  runAsUser The user that they run as.
  seccompProfile The system calls that they may use.
  supplementalGroups More groups that they belong to.
  sysctls Settings of the kernel.
core.Toleration Taints that do not keep a pod away.
  effect The effect of those taints; all unless said.
  key Their key; all unless said.
  operator Equal asks for the value too, Exists for the key alone.
  tolerationSeconds How long the pod stays on a node that such a taint drives it from.
  value Their value.
core.Affinity Rules by which a node is chosen.
  nodeAffinity By the node's labels.
  podAffinity Near other pods.
  podAntiAffinity Away from other pods.
core.PodAffinityTerm Pods near which, or away from which, a pod wants to be.
  namespaces Where they are; in its own namespace unless said.
  topologyKey The label that tells what is near: nodes that have the same value.
core.TopologySpreadConstraint How evenly pods are spread.
  labelSelector The pods that are counted.
  maxSkew By how many the fullest place may be ahead of the emptiest.
  topologyKey The label of nodes whose values are the places.
  whenUnsatisfiable Whether a pod waits, or goes where it does least harm.
`
