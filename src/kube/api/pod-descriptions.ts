/** Descriptions of pods and their parts, in the format that `descriptions.ts` reads. */
export const podDescriptions = `
core.Pod Containers that run together on one node, and share its network address and volumes.
core.PodSpec The containers and volumes of a pod, and where and how it runs.
  activeDeadlineSeconds Seconds after which the pod is stopped and marked as failed.
  affinity Rules that attract the pod to some nodes or keep it off others.
  automountServiceAccountToken Whether a service account token is mounted in the containers.
  containers Main containers; at least one. None can be added later.
  dnsConfig Resolver settings, added to those from dnsPolicy.
  dnsPolicy Which DNS servers the containers use.
  enableServiceLinks Whether the namespace's Services appear as environment variables.
  ephemeralContainers Temporary containers for inspecting a running pod; see kubectl debug.
  hostAliases Extra entries for the pod's hosts file.
  hostIPC Whether the pod shares the node's IPC namespace.
  hostNetwork Whether the pod uses the node's network instead of its own.
  hostPID Whether the pod can see the node's processes.
  hostUsers Whether user IDs in the pod are the same as on the node.
  hostname Host name inside the pod. Defaults to the pod's name.
  imagePullSecrets Secrets in the same namespace with registry credentials.
  initContainers Containers that run to completion, one by one, before the main ones start.
  nodeName Node that the pod runs on; normally set by the scheduler.
  nodeSelector Labels that the node must have.
  os Operating system that the containers need.
  overhead Resources that the pod uses beyond its containers' requests.
  preemptionPolicy Whether lower-priority pods may be evicted to fit this one.
  priority Numeric priority, derived from priorityClassName.
  priorityClassName PriorityClass that sets the pod's priority.
  readinessGates Extra conditions that must be true for the pod to be ready.
  resourceClaims Device claims that the containers can use.
  restartPolicy When exited containers are restarted: Always, OnFailure or Never.
  runtimeClassName RuntimeClass that selects the container runtime.
  schedulerName Scheduler that places the pod.
  schedulingGates The pod is not scheduled until this list is empty.
  securityContext Security settings for all containers; each can override them.
  serviceAccount Deprecated alias of serviceAccountName.
  serviceAccountName ServiceAccount that the pod calls the API as.
  setHostnameAsFQDN Whether the host name is the pod's fully qualified DNS name.
  shareProcessNamespace Whether the containers can see each other's processes.
  subdomain Headless Service under which the pod gets its DNS name.
  terminationGracePeriodSeconds Seconds that containers get to exit before they are killed.
  tolerations Node taints that the pod accepts.
  topologySpreadConstraints How related pods are spread over zones, nodes or other domains.
  volumes Volumes that the containers can mount.
core.PodStatus The current state of a pod, as its node reports it.
  conditions Whether the pod is scheduled, initialized, ready and so on.
  containerStatuses Status of each main container.
  ephemeralContainerStatuses Status of each ephemeral container.
  hostIP IP address of the node.
  hostIPs All IP addresses of the node.
  initContainerStatuses Status of each init container.
  message Why the pod is in this phase, as a sentence.
  nominatedNodeName Node on which other pods are being preempted for this one.
  phase Pending, Running, Succeeded, Failed or Unknown.
  podIP IP address of the pod.
  podIPs All IP addresses of the pod, at most one per family.
  qosClass Guaranteed, Burstable or BestEffort; affects eviction when resources run short.
  reason Why the pod is in this phase, as one word.
  startTime When the node accepted the pod.
core.PodTemplateSpec A template from which a controller creates pods.
core.Container One container of a pod: its image, and how it runs.
  args Arguments of the command. Defaults to the image's. $(NAME) expands a variable.
  command Replaces the image's entry point. It is not run in a shell.
  env Environment variables.
  envFrom ConfigMaps and Secrets whose keys become environment variables.
  image Image to run.
  imagePullPolicy When the image is pulled: Always, IfNotPresent or Never.
  lifecycle Hooks that run right after the start and right before termination.
  livenessProbe Check whose failure restarts the container.
  name Name of the container, unique within the pod.
  ports Ports that the container listens on. Unlisted ports are reachable too.
  readinessProbe Check whose failure stops Services from sending traffic to the pod.
  resizePolicy Whether a change of resources restarts the container.
  resources Requests and limits for CPU, memory and other resources.
  restartPolicy Always makes an init container a sidecar, which keeps running.
  securityContext Security settings, which override the pod's.
  startupProbe Check that must succeed before the other probes start.
  stdin Whether standard input is kept open for attaching.
  stdinOnce Whether standard input closes when the first client detaches.
  terminationMessagePath File to which the container can write why it exited.
  terminationMessagePolicy Whether the end of the log is used if that file is empty.
  tty Whether the container gets a terminal.
  volumeDevices Volumes exposed as raw block devices.
  volumeMounts Where the pod's volumes are mounted.
  workingDir Working directory. Defaults to the image's.
core.ContainerPort One port of a container.
  containerPort Port number on the pod's IP.
  hostIP Node address to which hostPort is bound.
  hostPort Port on the node that forwards to this one. Rarely needed.
  name Name by which Services and probes can refer to the port.
  protocol TCP, UDP or SCTP.
core.ContainerStatus The current state of a container.
  containerID ID of the container in the runtime.
  imageID Exact ID of the running image.
  lastState How the previous run ended.
  ready Whether the readiness probe succeeds.
  restartCount Number of restarts.
  started Whether the startup probe has succeeded.
  state Whether the container is waiting, running or terminated.
core.EnvVar An environment variable of a container.
  name Name of the variable.
  value Literal value, in which $(NAME) expands an earlier variable.
  valueFrom Source of the value, instead of a literal.
core.EnvVarSource The source of a variable's value.
  configMapKeyRef A key of a ConfigMap.
  fieldRef A field of the pod, such as metadata.name or status.podIP.
  resourceFieldRef A limit or request of a container.
  secretKeyRef A key of a Secret.
core.EnvFromSource A ConfigMap or Secret whose keys become environment variables.
  configMapRef ConfigMap to read.
  prefix Text prepended to each variable name.
  secretRef Secret to read.
core.ResourceRequirements Resource requests and limits.
  claims Entries of the pod's resourceClaims that are used.
  limits Maximum amounts that may be used.
  requests Amounts reserved on the node. Default to the limits.
core.Probe A periodic health check of a container.
  exec Command to run in the container; exit status 0 is success.
  failureThreshold Consecutive failures after which the probe counts as failed.
  grpc gRPC health check to call.
  httpGet HTTP request to send; status 200 to 399 is success.
  initialDelaySeconds Seconds from the container's start to the first check.
  periodSeconds Seconds between checks.
  successThreshold Consecutive successes needed to recover from a failure.
  tcpSocket Port that must accept a TCP connection.
  timeoutSeconds Seconds after which a check fails.
core.HTTPGetAction An HTTP GET request.
  host Host to connect to. Defaults to the pod's IP.
  httpHeaders Extra request headers.
  path URL path to request.
  port Container port, by number or name.
  scheme HTTP or HTTPS.
core.Lifecycle Hooks that run when a container starts and stops.
  postStart Runs right after the container starts.
  preStop Runs before the container gets its termination signal.
core.VolumeMount Where a volume is mounted in a container.
  mountPath Path inside the container.
  mountPropagation Whether mounts below the path are shared between node and container.
  name Name of a volume of the pod.
  readOnly Whether the mount is read-only.
  subPath Path within the volume to mount. Defaults to its root.
  subPathExpr Like subPath, but $(NAME) expands a variable.
core.Volume A volume that the containers of a pod can mount.
  configMap Files from a ConfigMap.
  csi A volume from a CSI driver that exists as long as the pod.
  downwardAPI Files with fields of the pod itself.
  emptyDir An initially empty directory that exists as long as the pod.
  ephemeral A PersistentVolumeClaim that is created and deleted with the pod.
  hostPath A file or directory on the node.
  name Name by which volumeMounts refer to the volume.
  nfs An export of an NFS server.
  persistentVolumeClaim A PersistentVolumeClaim in the same namespace.
  projected Files from several sources in one directory.
  secret Files from a Secret.
core.ConfigMapVolumeSource Files from a ConfigMap: one per key, or those listed in items.
core.SecretVolumeSource Files from a Secret: one per key, or those listed in items.
  secretName Name of the Secret.
core.EmptyDirVolumeSource An initially empty directory.
  medium Memory for a tmpfs; unset for the node's disk.
  sizeLimit Maximum size of its content.
core.HostPathVolumeSource A file or directory on the node.
  path Path on the node.
  type What must exist at the path, or is created there.
core.KeyToPath Maps a key to a file.
  key Key whose value the file holds.
  mode Permission bits of the file.
  path Path of the file within the volume.
core.SecurityContext The security settings of a container.
  allowPrivilegeEscalation Whether a process may gain privileges that its parent lacks.
  appArmorProfile AppArmor profile to apply.
  capabilities Linux capabilities to add or drop.
  privileged Whether the container has the privileges of root on the node.
  readOnlyRootFilesystem If true, only volumes are writable.
  runAsGroup Group ID of the process.
  runAsNonRoot If true, the container is not started if it would run as root.
  runAsUser User ID of the process. Defaults to the image's.
  seccompProfile Seccomp profile that restricts system calls.
core.PodSecurityContext Security settings for all containers of a pod; each can override them.
  fsGroup Group ID that owns the pod's volumes.
  fsGroupChangePolicy Whether file ownership is changed on every mount, or only if it differs.
  runAsGroup Group ID of the processes.
  runAsNonRoot If true, a container is not started if it would run as root.
  runAsUser User ID of the processes.
  seccompProfile Seccomp profile that restricts system calls.
  supplementalGroups Additional group IDs of the processes.
  sysctls Kernel parameters for the pod.
core.Toleration Lets a pod run on nodes with matching taints.
  effect Taint effect to match. Unset matches all.
  key Taint key to match. Unset matches all.
  operator Equal matches key and value; Exists matches the key alone.
  tolerationSeconds Seconds that the pod stays on a node with a matching NoExecute taint.
  value Taint value to match.
core.Affinity Rules for choosing a pod's node.
  nodeAffinity Rules based on node labels.
  podAffinity Rules that place the pod near other pods.
  podAntiAffinity Rules that keep the pod away from other pods.
core.PodAffinityTerm A set of pods that this pod should run near, or away from.
  namespaces Namespaces of those pods. Defaults to this pod's.
  topologyKey Node label that defines nearness: nodes with the same value are near.
core.TopologySpreadConstraint How evenly pods are spread over topology domains.
  labelSelector Pods that are counted.
  maxSkew Largest allowed difference in pod count between domains.
  topologyKey Node label whose values are the domains.
  whenUnsatisfiable DoNotSchedule to wait, or ScheduleAnyway to minimize the skew.
`
