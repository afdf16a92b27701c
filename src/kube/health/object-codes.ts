// The codes of the checks of `keelson why`. It prints the advice, which is therefore plain text.

export const OBJECT_CODES = {
  AffinityUnsatisfiable: {
    meaning: "No node satisfies the pod's required pod affinity.",
    advice: `Start the pod that the affinity selects, correct the selector and its namespaces, or change the rule to a preferred one.`,
  },
  AntiAffinity: {
    meaning: 'A required pod anti-affinity rules out every suitable node.',
    advice: 'Add a node, run fewer replicas, or change the rule to a preferred one.',
  },
  ApiUnavailable: {
    meaning: 'An aggregated API does not answer, so a namespace cannot be emptied.',
    advice: 'Start the server of that API again. If it was uninstalled, delete its APIService.',
  },
  ArgumentsWrong: {
    meaning: "The container's command or args are not in the form that the program expects.",
    advice: `Give each argument its own list item. Shell syntax needs sh -c, followed by the whole script as one item.`,
  },
  BackendProtocolWrong: {
    meaning: 'An Ingress uses HTTP for a backend that expects HTTPS, or the reverse.',
    advice: "Set the Ingress's backend-protocol annotation to the protocol of the backend.",
  },
  BrokenPodOutdated: {
    meaning: 'A StatefulSet does not replace a failing pod that has an older template.',
    advice: 'Delete the pod. The StatefulSet creates it again from the current template.',
  },
  CallerRefused: {
    meaning: 'An AccessPolicy of the mesh does not allow the client.',
    advice: 'If the client should have access, add its ServiceAccount to the policy.',
  },
  CannotStart: {
    meaning: 'The node cannot create or start a container.',
    advice:
      "Read the pod's Events, and correct the volume or setting that the node's message names.",
  },
  ClaimInUse: {
    meaning: 'A claim cannot be deleted while a pod uses it.',
    advice: "Delete the pod, or remove the volume from the pod's workload.",
  },
  ClaimMissing: {
    meaning: 'A PersistentVolumeClaim does not exist, or is being deleted.',
    advice: "Create the claim in the pod's namespace, or correct claimName.",
  },
  ClusterDnsUnused: {
    meaning: "A pod uses a resolver that does not know the names of Services, such as its node's.",
    advice:
      'Set dnsPolicy to ClusterFirst, or to ClusterFirstWithHostNet for a pod with hostNetwork.',
  },
  CommandEnds: {
    meaning: 'A container exits successfully, and restartPolicy Always restarts it.',
    advice: `Run the server in the foreground. If the program is meant to finish, run it as a Job or a CronJob.`,
  },
  CommandNotFound: {
    meaning: "The container's command is not in the image, or is not executable.",
    advice: "Correct the command's name or path, or use an image that contains it.",
  },
  ConditionFalse: {
    meaning: 'A condition that should be True, such as Ready, is False.',
    advice: "Read the object's Events and the log of the controller that manages it.",
  },
  ConditionTrue: {
    meaning: 'A condition that reports a failure, such as Degraded, is True.',
    advice: "Read the object's Events and the log of the controller that manages it.",
  },
  ConfigMapMissing: {
    meaning: 'An object refers to a ConfigMap that does not exist.',
    advice: 'Create the ConfigMap in the same namespace, or correct the reference.',
  },
  ConfigOutdated: {
    meaning: 'A ConfigMap or Secret changed after a container read it.',
    advice: `Restart the pods. Environment variables and subPath mounts are read only when a container starts.`,
  },
  ConnectsToItself: {
    meaning: 'A program connects to localhost, but its server is not in the same pod.',
    advice: "Configure the program with the name of the server's Service instead of localhost.",
  },
  ContainerLost: {
    meaning: 'A container stopped together with its node or container runtime.',
    advice: `If the container does not restart, delete the pod. Check the node's log for the reason of the stop.`,
  },
  ContentRemains: {
    meaning: 'The objects of a terminating namespace cannot be deleted.',
    advice: "Resolve the error in the namespace's conditions. The deletion then continues.",
  },
  CpuThrottled: {
    meaning: 'A CPU limit slows a container so much that its probe fails.',
    advice: 'Raise or remove the CPU limit.',
  },
  Crashes: {
    meaning: 'A container exits with an error that no Kubernetes setting explains.',
    advice: "Read the container's log, and correct the program's configuration or image.",
  },
  CronJobBlocked: {
    meaning: 'A CronJob cannot start its next Job.',
    advice:
      "Resolve the error in the CronJob's Events, or stop the earlier Job that is still running.",
  },
  CronRunsPileUp: {
    meaning: 'The Jobs of a CronJob do not finish, and new ones keep starting.',
    advice: `Set activeDeadlineSeconds in the Job template, or concurrencyPolicy Replace. Then find out what the program waits for.`,
  },
  DataDirectoryNotEmpty: {
    meaning:
      'A database refuses to initialize a volume that already has files, such as lost+found.',
    advice: 'Mount a subdirectory of the volume with subPath.',
  },
  DataNotOnVolume: {
    meaning: 'A database writes to a directory that is not on its persistent volume.',
    advice: 'Export the data, mount the claim at the data directory, and import the data again.',
  },
  DnsDenied: {
    meaning: "A NetworkPolicy blocks a pod's DNS queries.",
    advice: 'Add an egress rule for UDP and TCP port 53.',
  },
  DrainBlocked: {
    meaning: 'A PodDisruptionBudget allows no eviction, so a drain cannot finish.',
    advice: 'Run more ready replicas, or let the budget allow one unavailable pod.',
  },
  EgressDenied: {
    meaning: 'A NetworkPolicy blocks a connection as it leaves the client.',
    advice: 'If the connection should be allowed, add an egress rule for the server and its port.',
  },
  ExternalNameWrong: {
    meaning: 'The externalName of a Service is not a name that DNS can resolve.',
    advice: `Use a full host name. For an IP address, use a Service without a selector and add an EndpointSlice.`,
  },
  FamilyMissing: {
    meaning: 'The client and the server have no IP family in common.',
    advice: "Use an address of the client's family, or change the Service's ipFamilies.",
  },
  FileNotMounted: {
    meaning: 'A program looks for a file that is not mounted at that path.',
    advice: 'Mount the file at the path that the program reads.',
  },
  FinalizerRemains: {
    meaning: 'A finalizer blocks the deletion of an object.',
    advice: `Start the controller that owns the finalizer. Remove the finalizer by hand only if that controller was uninstalled.`,
  },
  HeadlessPort: {
    meaning: 'A client uses the port of a headless Service, which does not translate ports.',
    advice: "Connect to the Service's targetPort.",
  },
  HelperKeepsRunning: {
    meaning: 'A helper container never exits, so its pod cannot start or complete.',
    advice: 'Declare the helper as a sidecar: in initContainers, with restartPolicy Always.',
  },
  HelmChartFails: {
    meaning: 'Helm cannot install, upgrade or uninstall the release of a HelmChart.',
    advice: 'Correct the HelmChart, its HelmChartConfig or the Secret that the message names.',
  },
  HookFails: {
    meaning: 'A postStart hook fails, so the node kills the container.',
    advice: `Correct the hook. It runs at every start, possibly before the program is ready, and must exit with code 0.`,
  },
  HostPathMissing: {
    meaning: 'A hostPath does not exist on the node, or has another type.',
    advice: "Create the path on the node, or correct the volume's path and type.",
  },
  HostNotRouted: {
    meaning: 'No Ingress or HTTPRoute has a rule for the host of a URL.',
    advice: `Create an Ingress for the host. If the host points to a Service of the type LoadBalancer or NodePort, ask about that Service instead.`,
  },
  HostPortTaken: {
    meaning: 'Another pod uses the same hostPort on every suitable node.',
    advice:
      'Use a Service instead of the hostPort, choose another port, or run one replica per node.',
  },
  ImageNameInvalid: {
    meaning: 'An image reference is malformed.',
    advice: 'Use the form registry/name:tag, with a name in lower case and no URL scheme.',
  },
  ImageNeverPulled: {
    meaning: 'An image is not on the node, and imagePullPolicy is Never.',
    advice: 'Load the image on the node, or allow the node to pull it.',
  },
  ImageNotFound: {
    meaning: 'The registry does not have the image or its tag.',
    advice: "Correct the image's name and tag, or push the image.",
  },
  ImagePlatformWrong: {
    meaning: "An image cannot run on the node's CPU architecture.",
    advice: `Build the image for the node's platform. If the command is a script, check that it begins with a #! line.`,
  },
  ImagePullFailed: {
    meaning: 'The node cannot pull an image.',
    advice: "Check the image's name, and that the node trusts the registry's certificate.",
  },
  ImageUnauthorized: {
    meaning: 'The registry refuses access to an image.',
    advice: `Check the image's name. For a private image, list a Secret with valid credentials in imagePullSecrets.`,
  },
  InProgress: {
    meaning: 'The object does not work yet, but nothing has failed.',
    advice: 'Wait a moment, and run keelson why again.',
  },
  IngressClassMissing: {
    meaning: 'No IngressClass matches an Ingress, so no controller serves it.',
    advice: 'Set ingressClassName to a class that exists, or install an ingress controller.',
  },
  IngressDenied: {
    meaning: 'A NetworkPolicy blocks a connection as it reaches the server.',
    advice: 'Run keelson why --from CLIENT --to SERVICE:PORT to get a rule that allows one client.',
  },
  IngressPathWrong: {
    meaning: 'The path or rewrite rule of an Ingress does not match what its backend serves.',
    advice: `Correct the path or the rewrite-target annotation, or configure the application with its path prefix.`,
  },
  JobFailed: {
    meaning: 'A Job has reached its limit of failures.',
    advice: `Correct the error, then delete the Job and create it again. With restartPolicy Never, failed pods keep their logs.`,
  },
  JobTooSlow: {
    meaning: 'A Job ran longer than its activeDeadlineSeconds.',
    advice: 'Create the Job again with a longer deadline, or find out what the program waits for.',
  },
  KeyMissing: {
    meaning: 'A ConfigMap or Secret lacks a key that a pod needs.',
    advice: 'Add the key, or correct the reference to it.',
  },
  KindUnknown: {
    meaning: 'An object refers to a kind that the API server does not serve.',
    advice:
      'Correct the kind and apiVersion of the reference, or install the CustomResourceDefinition.',
  },
  LimitRange: {
    meaning: "A pod's resources are outside the bounds of a LimitRange.",
    advice: "Set the container's requests and limits within those bounds.",
  },
  ListensElsewhere: {
    meaning: 'A program listens on another port than the one that is called.',
    advice: `Call the port on which the program listens, or configure the program with the expected port.`,
  },
  ListensOnLoopback: {
    meaning: 'A program listens only on localhost, which other pods and probes cannot reach.',
    advice: `Configure the program to listen on 0.0.0.0. The setting is often called host, bind or listen address.`,
  },
  LoginRefused: {
    meaning: "A database refuses a client's user, password or database name.",
    advice: `Give the client the server's credentials, and check that no Secret value ends with a newline. Most databases keep the password from their first start on a volume.`,
  },
  LogsErrors: {
    meaning: 'A ready container logs a failure of a connection, a database or a resource.',
    advice: "Read the container's log to see whether the error explains your symptom.",
  },
  MountHidesFile: {
    meaning: 'A volume hides files of the image, or puts a directory where a file is expected.',
    advice: 'Mount single files with subPath, or mount the volume at another directory.',
  },
  NameMalformed: {
    meaning: "A host name does not have the form of a Service's DNS name.",
    advice: 'Use NAME, NAME.NAMESPACE or NAME.NAMESPACE.svc.cluster.local.',
  },
  NoBackend: {
    meaning: 'An Ingress refers to no Service.',
    advice: 'Add a rule with a path and a backend Service.',
  },
  NoConsumer: {
    meaning: 'A claim stays Pending until a pod uses it.',
    advice:
      'Create a pod that mounts the claim. The volume is provisioned when that pod is scheduled.',
  },
  NoLoadBalancer: {
    meaning: 'A Service of the type LoadBalancer has no external address.',
    advice: `Resolve the error in the Service's Events, install a load balancer controller, or use a NodePort.`,
  },
  NoLocalEndpoint: {
    meaning: "A Service with internalTrafficPolicy Local has no pod on the client's node.",
    advice: 'Set the policy to Cluster, or run a pod on every node.',
  },
  NoNodeSelected: {
    meaning: "No node matches a pod's nodeSelector or node affinity.",
    advice: "Add the label to a node, or correct the pod's selector.",
  },
  NoNodes: {
    meaning: 'The cluster has no nodes.',
    advice: 'Add a node to the cluster.',
  },
  NoPods: {
    meaning: 'One end of the connection has no pod.',
    advice: 'Scale the workload up, or name another workload.',
  },
  NoProgress: {
    meaning: 'An object has been starting for more than ten minutes.',
    advice: "Read the object's Events and logs to see what it waits for.",
  },
  NoRoom: {
    meaning: 'No suitable node has enough free resources for a pod.',
    advice: `Lower the pod's requests, remove other pods, or add a node. A resource such as a GPU also needs its device plugin.`,
  },
  NoSelector: {
    meaning: 'A Service has neither a selector nor endpoints.',
    advice:
      'Add a selector, or create an EndpointSlice whose port names match those of the Service.',
  },
  NoVolumeAvailable: {
    meaning: 'No free PersistentVolume matches a claim, and its class has no provisioner.',
    advice: 'Create a PersistentVolume for the claim, or use a class that has a provisioner.',
  },
  NodeCordoned: {
    meaning: 'A node is cordoned, so it accepts no new pods.',
    advice: 'Uncordon the node when its maintenance is over.',
  },
  NodeMissing: {
    meaning: "A pod's nodeName refers to a node that does not exist.",
    advice: 'Remove or correct nodeName.',
  },
  NotListening: {
    meaning: 'A pod listens on no TCP port.',
    advice: `Check that the container starts the server. A command in the pod's spec replaces the image's entrypoint.`,
  },
  OutOfMemory: {
    meaning: 'The kernel killed a process of a container for lack of memory.',
    advice: "Raise the container's memory limit, or configure the program to use less memory.",
  },
  PermissionDenied: {
    meaning: "A container's user may not use a file, a port or a system call.",
    advice: `Give the user access with fsGroup or file modes, or run as the user that the image expects.`,
  },
  PlainTextRefused: {
    meaning: 'A pod in the mesh refuses a client that has no sidecar.',
    advice: 'Add the client to the mesh, and restart its pods.',
  },
  PodDeleted: {
    meaning: 'The pod was deleted, and its last log is still available.',
    advice: "Run keelson why on the pod's workload to see the current state.",
  },
  PodEnded: {
    meaning: 'A pod has terminated, for example because its node evicted it.',
    advice: "Resolve the reason in the pod's status, then create the pod again.",
  },
  PodMissing: {
    meaning: 'The pod does not exist.',
    advice: "Check the pod's name and namespace.",
  },
  PodNameMissing: {
    meaning: 'The DNS name of a single pod, or of its headless Service, does not resolve.',
    advice: `Check that the pod exists and is ready, and that its StatefulSet's serviceName is the headless Service.`,
  },
  PodNotStopped: {
    meaning: 'A node has not stopped a pod within its grace period.',
    advice: "Read the pod's Events, and the logs of the node and its container runtime.",
  },
  PodRefused: {
    meaning: "The API server refuses to create a workload's pods.",
    advice: "Change the pod template as the API server's message says.",
  },
  PodSecurity: {
    meaning: 'A pod violates the Pod Security level of its namespace.',
    advice:
      'Remove the listed settings from the pod, or run it in a namespace whose level allows them.',
  },
  PortTaken: {
    meaning: 'Two programs in one network namespace listen on the same port.',
    advice: `Configure one program with another port, or run the containers in separate pods. Changing containerPort alone has no effect.`,
  },
  PriorityClassMissing: {
    meaning: 'A pod refers to a PriorityClass that does not exist.',
    advice: 'Create the PriorityClass, or remove priorityClassName.',
  },
  ProbeFails: {
    meaning: 'A startup, liveness or readiness probe fails.',
    advice: `Check in the container's log whether the program is healthy. If it is, correct the probe's path, command or timing.`,
  },
  ProbePortWrong: {
    meaning: 'A probe uses a port that the container does not serve.',
    advice: "Set the probe's port to the port on which the program listens.",
  },
  ProvisionerAbsent: {
    meaning: 'The provisioner of a StorageClass has not reacted to a claim.',
    advice: 'Install or start the provisioner, or use another StorageClass.',
  },
  ProvisioningFails: {
    meaning: "A provisioner cannot create a claim's volume.",
    advice: `Resolve the error in the claim's Events. To change a pending claim, delete it and create it again.`,
  },
  QuotaExceeded: {
    meaning: 'A ResourceQuota has no room for another pod.',
    advice: "Lower the pods' requests, remove other pods, or raise the quota.",
  },
  QuotaNeedsResources: {
    meaning: 'A ResourceQuota requires requests or limits that a pod lacks.',
    advice: 'Set them on every container, or add a LimitRange with defaults.',
  },
  ReadOnly: {
    meaning: 'A program writes to a read-only file system.',
    advice: 'Mount a writable volume, such as an emptyDir, where the program writes.',
  },
  ReadinessGateClosed: {
    meaning: "No controller has set the condition of a pod's readiness gate.",
    advice: 'Start the controller that sets the condition, or remove the gate.',
  },
  RegistryUnreachable: {
    meaning: "A node cannot connect to an image's registry or its mirror.",
    advice: `Check the registry's host name, and the node's DNS, proxy and firewall. On Keelson, you can pass --https-proxy or --registry-mirror, or run keelson image load.`,
  },
  RightMissing: {
    meaning: "RBAC does not allow a request of a pod's ServiceAccount.",
    advice: `If the program should have the permission, bind a role with that rule to the ServiceAccount.`,
  },
  RoleLabelDiffers: {
    meaning: 'A nodeSelector asks for a role label with the value that k3s gives it.',
    advice: 'Select the label that the nodes have, or use a cluster with --like k3s.',
  },
  RolloutBlocked: {
    meaning: 'The new pod of a rolling update needs something that an old pod still holds.',
    advice: 'Use the strategy Recreate, or maxSurge 0, so that an old pod stops first.',
  },
  RolloutPaused: {
    meaning: 'A workload does not roll out its current template.',
    advice: 'Resume the rollout. With the update strategy OnDelete, delete the old pods.',
  },
  RuleRefused: {
    meaning: 'The ingress controller rejects a host, path or annotation.',
    advice: "Correct the part of the Ingress that the controller's message names.",
  },
  RunsAsRoot: {
    meaning: 'A container has runAsNonRoot, but no numeric user other than root.',
    advice: 'Set runAsUser to a user ID that the image supports.',
  },
  RuntimeSocketElsewhere: {
    meaning: "A pod mounts the path at which k3s has containerd's socket, and finds none there.",
    advice: "Mount the node's own socket, or use a cluster with --like k3s.",
  },
  ScaledToZero: {
    meaning: 'A workload has 0 replicas.',
    advice: 'Scale the workload up if it should run.',
  },
  ScheduleWrong: {
    meaning: "A CronJob's schedule restricts the hour but not the minute.",
    advice: 'Put a number in the first field of the schedule, which is the minute.',
  },
  SchedulerAbsent: {
    meaning: 'No scheduler has processed a pod.',
    advice: 'Correct schedulerName, or start that scheduler.',
  },
  SchedulingGated: {
    meaning: 'A scheduling gate prevents a pod from being scheduled.',
    advice: 'Wait for the controller that owns the gate, or remove the gate.',
  },
  SecretHasNewline: {
    meaning: 'A value from a Secret appears to end with a newline.',
    advice: 'Encode the value with printf or echo -n, or use stringData.',
  },
  SecretMissing: {
    meaning: 'An object refers to a Secret that does not exist.',
    advice: 'Create the Secret in the same namespace, or correct the reference.',
  },
  SelectorMatchesNothing: {
    meaning: 'The selector of a Service matches no pod.',
    advice: `Use the labels of the pod template as the selector. The Service must be in the namespace of its pods.`,
  },
  SelectorTooWide: {
    meaning: 'A Service also selects pods that do not serve its port.',
    advice: 'Add a label that only the intended pods have to the selector.',
  },
  ServiceAccountMissing: {
    meaning: 'An object refers to a ServiceAccount that does not exist.',
    advice: 'Create the ServiceAccount, or correct the reference.',
  },
  ServiceLinkClash: {
    meaning: "A variable that Kubernetes sets for a Service overrides a program's setting.",
    advice: "Set enableServiceLinks to false in the pod's spec.",
  },
  ServiceMissing: {
    meaning: 'A host name or a reference names a Service that does not exist.',
    advice: `Create the Service, or correct the name. A client in another namespace must use NAME.NAMESPACE.`,
  },
  ServicePortMissing: {
    meaning: 'A client or an Ingress uses a port that the Service does not have.',
    advice: `Use the Service's port rather than its targetPort or nodePort, or add the port to the Service.`,
  },
  SettingIgnored: {
    meaning: `A field, an annotation, a whole object, or a setting of a cluster that Keelson takes over has no effect.`,
    advice: 'Check whether you rely on what the message names. If you do not, remove it.',
  },
  SpreadUnsatisfiable: {
    meaning: "No node satisfies a pod's topology spread constraints.",
    advice: 'Add or label nodes, or set whenUnsatisfiable to ScheduleAnyway.',
  },
  StatusFailed: {
    meaning: 'The status of an object reports a failure.',
    advice: "Read the object's Events and the log of the controller that manages it.",
  },
  StorageClassMissing: {
    meaning: 'A claim has no StorageClass, or refers to a class that does not exist.',
    advice: 'Create the claim again with a class that exists, or create the class.',
  },
  Suspended: {
    meaning: 'A Job or CronJob is suspended.',
    advice: 'Set spec.suspend to false if it should run.',
  },
  TaintNotTolerated: {
    meaning: 'Every suitable node has a taint that the pod does not tolerate.',
    advice: 'Add a toleration to the pod, or remove the taint from a node.',
  },
  TargetPortWrong: {
    meaning: 'A Service forwards to a port or protocol that its pods do not serve.',
    advice: 'Set targetPort and protocol to those on which the program listens.',
  },
  TlsHostWrong: {
    meaning: 'The TLS hosts of an Ingress match none of its rules.',
    advice: "List the rules' hosts in spec.tls, with a certificate that is valid for them.",
  },
  TokenNotMounted: {
    meaning: 'A program needs a ServiceAccount token that is not mounted.',
    advice: 'Set automountServiceAccountToken to true.',
  },
  Unschedulable: {
    meaning: 'The scheduler finds no node for a pod.',
    advice:
      "Relax the constraint that the scheduler's message names, or add a node that satisfies it.",
  },
  VariableMissing: {
    meaning: 'A program needs an environment variable that is not set.',
    advice: 'Set the variable on the container. Take a password from a Secret.',
  },
  VariableMisspelt: {
    meaning: 'A container sets a variable whose name differs slightly from the expected one.',
    advice: 'Rename the variable.',
  },
  VariableUnexpanded: {
    meaning: 'A reference to a variable reached the program as literal text.',
    advice: 'Write the reference as $(NAME), and define NAME earlier in env.',
  },
  VariableWrong: {
    meaning: 'A program rejects the value of an environment variable.',
    advice: 'Change or remove the variable as the log says.',
  },
  VolumeAttachedElsewhere: {
    meaning: 'A ReadWriteOnce volume is attached to another node.',
    advice: 'Stop the pod that uses the volume on the other node, or run both pods on one node.',
  },
  VolumeFenced: {
    meaning: 'A node killed a pod to prevent two nodes from writing to a replicated volume.',
    advice: "Check the node's network connection to the rest of the cluster.",
  },
  VolumeInUse: {
    meaning: 'A PersistentVolume cannot be deleted while a claim is bound to it.',
    advice: 'Back up the data, then delete the claim.',
  },
  VolumeMismatch: {
    meaning: "A PersistentVolume does not match a claim's size, access mode, class or selector.",
    advice: 'Create the claim again with values that match the volume.',
  },
  VolumeMissing: {
    meaning: 'A claim refers to a PersistentVolume that does not exist.',
    advice: 'Restore the PersistentVolume, or create the claim again without volumeName.',
  },
  VolumeReleased: {
    meaning: 'A PersistentVolume is still reserved for a deleted claim.',
    advice: `If the new claim may have the old data, point the volume's claimRef to it. Otherwise create another volume.`,
  },
  VolumeShared: {
    meaning: 'Several replicas use one claim, and the program locks its files.',
    advice: 'Run one replica, or use a StatefulSet, which gives each pod its own claim.',
  },
  VolumeTaken: {
    meaning: 'A PersistentVolume belongs to another claim.',
    advice: `Create another volume, or let the pod use the other claim. A volume binds to only one claim.`,
  },
  VolumeUnusable: {
    meaning: "No suitable node can use a pod's volume.",
    advice:
      "Compare the volume's node affinity and access mode with the nodes that the pod may run on.",
  },
  Warning: {
    meaning: 'The latest Event of an object is a recent warning.',
    advice: "Read the object's Events to see whether the warning repeats.",
  },
  WebhookDown: {
    meaning: 'An admission webhook does not answer, so pods cannot be created.',
    advice: `Run keelson why on the webhook's Service. If the webhook was uninstalled, delete its configuration.`,
  },
} as const
