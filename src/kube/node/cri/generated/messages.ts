// Generated from proto/cri by `node src/proto/generator/generate.ts`. Do not edit.

/** runtime.v1.CgroupDriver */
export type CgroupDriver = 'SYSTEMD' | 'CGROUPFS'

/** runtime.v1.Protocol */
export type Protocol = 'TCP' | 'UDP' | 'SCTP'

/** runtime.v1.NamespaceMode */
export type NamespaceMode = 'POD' | 'CONTAINER' | 'NODE' | 'TARGET'

/** runtime.v1.SupplementalGroupsPolicy */
export type SupplementalGroupsPolicy = 'Merge' | 'Strict'

/** runtime.v1.SecurityProfile.ProfileType */
export type ProfileType = 'RuntimeDefault' | 'Unconfined' | 'Localhost'

/** runtime.v1.PodSandboxState */
export type PodSandboxState = 'SANDBOX_READY' | 'SANDBOX_NOTREADY'

/** runtime.v1.ContainerState */
export type ContainerState =
  'CONTAINER_CREATED' | 'CONTAINER_RUNNING' | 'CONTAINER_EXITED' | 'CONTAINER_UNKNOWN'

/** runtime.v1.MountPropagation */
export type MountPropagation =
  'PROPAGATION_PRIVATE' | 'PROPAGATION_HOST_TO_CONTAINER' | 'PROPAGATION_BIDIRECTIONAL'

/** runtime.v1.VersionRequest */
export type VersionRequest = {
  readonly version?: string | undefined
}

/** runtime.v1.VersionResponse */
export type VersionResponse = {
  readonly version?: string | undefined
  readonly runtimeName?: string | undefined
  readonly runtimeVersion?: string | undefined
  readonly runtimeApiVersion?: string | undefined
}

/** runtime.v1.StatusRequest */
export type StatusRequest = {
  readonly verbose?: boolean | undefined
}

/** runtime.v1.StatusResponse */
export type StatusResponse = {
  readonly status?: RuntimeStatus | undefined
  readonly info?: Readonly<Record<string, string>> | undefined
  readonly runtimeHandlers?: readonly RuntimeHandler[] | undefined
  readonly features?: RuntimeFeatures | undefined
}

/** runtime.v1.RuntimeStatus */
export type RuntimeStatus = {
  readonly conditions?: readonly RuntimeCondition[] | undefined
}

/** runtime.v1.RuntimeCondition */
export type RuntimeCondition = {
  readonly type?: string | undefined
  readonly status?: boolean | undefined
  readonly reason?: string | undefined
  readonly message?: string | undefined
}

/** runtime.v1.RuntimeHandler */
export type RuntimeHandler = {
  readonly name?: string | undefined
  readonly features?: RuntimeHandlerFeatures | undefined
}

/** runtime.v1.RuntimeHandlerFeatures */
export type RuntimeHandlerFeatures = {
  readonly recursiveReadOnlyMounts?: boolean | undefined
  readonly userNamespaces?: boolean | undefined
}

/** runtime.v1.RuntimeFeatures */
export type RuntimeFeatures = {
  readonly supplementalGroupsPolicy?: boolean | undefined
  readonly userNamespacesHostNetwork?: boolean | undefined
  readonly mountOptions?: boolean | undefined
}

/** runtime.v1.RuntimeConfigRequest */
export type RuntimeConfigRequest = Record<string, never>

/** runtime.v1.RuntimeConfigResponse */
export type RuntimeConfigResponse = {
  readonly linux?: LinuxRuntimeConfiguration | undefined
}

/** runtime.v1.LinuxRuntimeConfiguration */
export type LinuxRuntimeConfiguration = {
  readonly cgroupDriver?: CgroupDriver | undefined
}

/** runtime.v1.RunPodSandboxRequest */
export type RunPodSandboxRequest = {
  readonly config?: PodSandboxConfig | undefined
  readonly runtimeHandler?: string | undefined
}

/** runtime.v1.PodSandboxConfig */
export type PodSandboxConfig = {
  readonly metadata?: PodSandboxMetadata | undefined
  readonly hostname?: string | undefined
  readonly logDirectory?: string | undefined
  readonly dnsConfig?: DNSConfig | undefined
  readonly portMappings?: readonly PortMapping[] | undefined
  readonly labels?: Readonly<Record<string, string>> | undefined
  readonly annotations?: Readonly<Record<string, string>> | undefined
  readonly linux?: LinuxPodSandboxConfig | undefined
}

/** runtime.v1.PodSandboxMetadata */
export type PodSandboxMetadata = {
  readonly name?: string | undefined
  readonly uid?: string | undefined
  readonly namespace?: string | undefined
  readonly attempt?: number | undefined
}

/** runtime.v1.DNSConfig */
export type DNSConfig = {
  readonly servers?: readonly string[] | undefined
  readonly searches?: readonly string[] | undefined
  readonly options?: readonly string[] | undefined
}

/** runtime.v1.PortMapping */
export type PortMapping = {
  readonly protocol?: Protocol | undefined
  readonly containerPort?: number | undefined
  readonly hostPort?: number | undefined
  readonly hostIp?: string | undefined
}

/** runtime.v1.LinuxPodSandboxConfig */
export type LinuxPodSandboxConfig = {
  readonly cgroupParent?: string | undefined
  readonly securityContext?: LinuxSandboxSecurityContext | undefined
  readonly sysctls?: Readonly<Record<string, string>> | undefined
  readonly overhead?: LinuxContainerResources | undefined
  readonly resources?: LinuxContainerResources | undefined
}

/** runtime.v1.LinuxSandboxSecurityContext */
export type LinuxSandboxSecurityContext = {
  readonly namespaceOptions?: NamespaceOption | undefined
  readonly selinuxOptions?: SELinuxOption | undefined
  readonly runAsUser?: Int64Value | undefined
  readonly readonlyRootfs?: boolean | undefined
  readonly supplementalGroups?: readonly number[] | undefined
  readonly privileged?: boolean | undefined
  readonly runAsGroup?: Int64Value | undefined
  readonly seccomp?: SecurityProfile | undefined
  readonly apparmor?: SecurityProfile | undefined
  readonly supplementalGroupsPolicy?: SupplementalGroupsPolicy | undefined
}

/** runtime.v1.NamespaceOption */
export type NamespaceOption = {
  readonly network?: NamespaceMode | undefined
  readonly pid?: NamespaceMode | undefined
  readonly ipc?: NamespaceMode | undefined
  readonly targetId?: string | undefined
  readonly usernsOptions?: UserNamespace | undefined
}

/** runtime.v1.UserNamespace */
export type UserNamespace = {
  readonly mode?: NamespaceMode | undefined
  readonly uids?: readonly IDMapping[] | undefined
  readonly gids?: readonly IDMapping[] | undefined
}

/** runtime.v1.IDMapping */
export type IDMapping = {
  readonly hostId?: number | undefined
  readonly containerId?: number | undefined
  readonly length?: number | undefined
}

/** runtime.v1.SELinuxOption */
export type SELinuxOption = {
  readonly user?: string | undefined
  readonly role?: string | undefined
  readonly type?: string | undefined
  readonly level?: string | undefined
}

/** runtime.v1.Int64Value */
export type Int64Value = {
  readonly value?: number | undefined
}

/** runtime.v1.SecurityProfile */
export type SecurityProfile = {
  readonly profileType?: ProfileType | undefined
  readonly localhostRef?: string | undefined
}

/** runtime.v1.LinuxContainerResources */
export type LinuxContainerResources = {
  readonly cpuPeriod?: number | undefined
  readonly cpuQuota?: number | undefined
  readonly cpuShares?: number | undefined
  readonly memoryLimitInBytes?: number | undefined
  readonly oomScoreAdj?: number | undefined
  readonly cpusetCpus?: string | undefined
  readonly cpusetMems?: string | undefined
  readonly hugepageLimits?: readonly HugepageLimit[] | undefined
  readonly unified?: Readonly<Record<string, string>> | undefined
  readonly memorySwapLimitInBytes?: number | undefined
}

/** runtime.v1.HugepageLimit */
export type HugepageLimit = {
  readonly pageSize?: string | undefined
  readonly limit?: number | undefined
}

/** runtime.v1.RunPodSandboxResponse */
export type RunPodSandboxResponse = {
  readonly podSandboxId?: string | undefined
}

/** runtime.v1.StopPodSandboxRequest */
export type StopPodSandboxRequest = {
  readonly podSandboxId?: string | undefined
}

/** runtime.v1.StopPodSandboxResponse */
export type StopPodSandboxResponse = Record<string, never>

/** runtime.v1.RemovePodSandboxRequest */
export type RemovePodSandboxRequest = {
  readonly podSandboxId?: string | undefined
}

/** runtime.v1.RemovePodSandboxResponse */
export type RemovePodSandboxResponse = Record<string, never>

/** runtime.v1.PodSandboxStatusRequest */
export type PodSandboxStatusRequest = {
  readonly podSandboxId?: string | undefined
  readonly verbose?: boolean | undefined
}

/** runtime.v1.PodSandboxStatusResponse */
export type PodSandboxStatusResponse = {
  readonly status?: PodSandboxStatus | undefined
  readonly info?: Readonly<Record<string, string>> | undefined
  readonly containersStatuses?: readonly ContainerStatus[] | undefined
  readonly timestamp?: number | undefined
}

/** runtime.v1.PodSandboxStatus */
export type PodSandboxStatus = {
  readonly id?: string | undefined
  readonly metadata?: PodSandboxMetadata | undefined
  readonly state?: PodSandboxState | undefined
  readonly createdAt?: number | undefined
  readonly network?: PodSandboxNetworkStatus | undefined
  readonly linux?: LinuxPodSandboxStatus | undefined
  readonly labels?: Readonly<Record<string, string>> | undefined
  readonly annotations?: Readonly<Record<string, string>> | undefined
  readonly runtimeHandler?: string | undefined
}

/** runtime.v1.PodSandboxNetworkStatus */
export type PodSandboxNetworkStatus = {
  readonly ip?: string | undefined
  readonly additionalIps?: readonly PodIP[] | undefined
}

/** runtime.v1.PodIP */
export type PodIP = {
  readonly ip?: string | undefined
}

/** runtime.v1.LinuxPodSandboxStatus */
export type LinuxPodSandboxStatus = {
  readonly namespaces?: Namespace | undefined
}

/** runtime.v1.Namespace */
export type Namespace = {
  readonly options?: NamespaceOption | undefined
}

/** runtime.v1.ContainerStatus */
export type ContainerStatus = {
  readonly id?: string | undefined
  readonly metadata?: ContainerMetadata | undefined
  readonly state?: ContainerState | undefined
  readonly createdAt?: number | undefined
  readonly startedAt?: number | undefined
  readonly finishedAt?: number | undefined
  readonly exitCode?: number | undefined
  readonly image?: ImageSpec | undefined
  readonly imageRef?: string | undefined
  readonly reason?: string | undefined
  readonly message?: string | undefined
  readonly labels?: Readonly<Record<string, string>> | undefined
  readonly annotations?: Readonly<Record<string, string>> | undefined
  readonly mounts?: readonly Mount[] | undefined
  readonly logPath?: string | undefined
  readonly resources?: ContainerResources | undefined
  readonly imageId?: string | undefined
  readonly user?: ContainerUser | undefined
}

/** runtime.v1.ContainerMetadata */
export type ContainerMetadata = {
  readonly name?: string | undefined
  readonly attempt?: number | undefined
}

/** runtime.v1.ImageSpec */
export type ImageSpec = {
  readonly image?: string | undefined
  readonly annotations?: Readonly<Record<string, string>> | undefined
  readonly userSpecifiedImage?: string | undefined
  readonly runtimeHandler?: string | undefined
  readonly imageRef?: string | undefined
}

/** runtime.v1.Mount */
export type Mount = {
  readonly containerPath?: string | undefined
  readonly hostPath?: string | undefined
  readonly readonly?: boolean | undefined
  readonly selinuxRelabel?: boolean | undefined
  readonly propagation?: MountPropagation | undefined
  readonly uidMappings?: readonly IDMapping[] | undefined
  readonly gidMappings?: readonly IDMapping[] | undefined
  readonly recursiveReadOnly?: boolean | undefined
  readonly image?: ImageSpec | undefined
  readonly imageSubPath?: string | undefined
  readonly mountOptions?: readonly string[] | undefined
}

/** runtime.v1.ContainerResources */
export type ContainerResources = {
  readonly linux?: LinuxContainerResources | undefined
}

/** runtime.v1.ContainerUser */
export type ContainerUser = {
  readonly linux?: LinuxContainerUser | undefined
}

/** runtime.v1.LinuxContainerUser */
export type LinuxContainerUser = {
  readonly uid?: number | undefined
  readonly gid?: number | undefined
  readonly supplementalGroups?: readonly number[] | undefined
}

/** runtime.v1.ListPodSandboxRequest */
export type ListPodSandboxRequest = {
  readonly filter?: PodSandboxFilter | undefined
}

/** runtime.v1.PodSandboxFilter */
export type PodSandboxFilter = {
  readonly id?: string | undefined
  readonly state?: PodSandboxStateValue | undefined
  readonly labelSelector?: Readonly<Record<string, string>> | undefined
}

/** runtime.v1.PodSandboxStateValue */
export type PodSandboxStateValue = {
  readonly state?: PodSandboxState | undefined
}

/** runtime.v1.ListPodSandboxResponse */
export type ListPodSandboxResponse = {
  readonly items?: readonly PodSandbox[] | undefined
}

/** runtime.v1.PodSandbox */
export type PodSandbox = {
  readonly id?: string | undefined
  readonly metadata?: PodSandboxMetadata | undefined
  readonly state?: PodSandboxState | undefined
  readonly createdAt?: number | undefined
  readonly labels?: Readonly<Record<string, string>> | undefined
  readonly annotations?: Readonly<Record<string, string>> | undefined
  readonly runtimeHandler?: string | undefined
}

/** runtime.v1.CreateContainerRequest */
export type CreateContainerRequest = {
  readonly podSandboxId?: string | undefined
  readonly config?: ContainerConfig | undefined
  readonly sandboxConfig?: PodSandboxConfig | undefined
}

/** runtime.v1.ContainerConfig */
export type ContainerConfig = {
  readonly metadata?: ContainerMetadata | undefined
  readonly image?: ImageSpec | undefined
  readonly command?: readonly string[] | undefined
  readonly args?: readonly string[] | undefined
  readonly workingDir?: string | undefined
  readonly envs?: readonly KeyValue[] | undefined
  readonly mounts?: readonly Mount[] | undefined
  readonly devices?: readonly Device[] | undefined
  readonly labels?: Readonly<Record<string, string>> | undefined
  readonly annotations?: Readonly<Record<string, string>> | undefined
  readonly logPath?: string | undefined
  readonly stdin?: boolean | undefined
  readonly stdinOnce?: boolean | undefined
  readonly tty?: boolean | undefined
  readonly linux?: LinuxContainerConfig | undefined
  readonly cdiDevices?: readonly CDIDevice[] | undefined
}

/** runtime.v1.CDIDevice */
export type CDIDevice = {
  readonly name?: string | undefined
}

/** runtime.v1.KeyValue */
export type KeyValue = {
  readonly key?: string | undefined
  readonly value?: string | undefined
}

/** runtime.v1.Device */
export type Device = {
  readonly containerPath?: string | undefined
  readonly hostPath?: string | undefined
  readonly permissions?: string | undefined
}

/** runtime.v1.LinuxContainerConfig */
export type LinuxContainerConfig = {
  readonly resources?: LinuxContainerResources | undefined
  readonly securityContext?: LinuxContainerSecurityContext | undefined
}

/** runtime.v1.LinuxContainerSecurityContext */
export type LinuxContainerSecurityContext = {
  readonly capabilities?: Capability | undefined
  readonly privileged?: boolean | undefined
  readonly namespaceOptions?: NamespaceOption | undefined
  readonly selinuxOptions?: SELinuxOption | undefined
  readonly runAsUser?: Int64Value | undefined
  readonly runAsUsername?: string | undefined
  readonly readonlyRootfs?: boolean | undefined
  readonly supplementalGroups?: readonly number[] | undefined
  readonly noNewPrivs?: boolean | undefined
  readonly runAsGroup?: Int64Value | undefined
  readonly maskedPaths?: readonly string[] | undefined
  readonly readonlyPaths?: readonly string[] | undefined
  readonly seccomp?: SecurityProfile | undefined
  readonly apparmor?: SecurityProfile | undefined
  readonly supplementalGroupsPolicy?: SupplementalGroupsPolicy | undefined
}

/** runtime.v1.Capability */
export type Capability = {
  readonly addCapabilities?: readonly string[] | undefined
  readonly dropCapabilities?: readonly string[] | undefined
  readonly addAmbientCapabilities?: readonly string[] | undefined
}

/** runtime.v1.CreateContainerResponse */
export type CreateContainerResponse = {
  readonly containerId?: string | undefined
}

/** runtime.v1.StartContainerRequest */
export type StartContainerRequest = {
  readonly containerId?: string | undefined
}

/** runtime.v1.StartContainerResponse */
export type StartContainerResponse = Record<string, never>

/** runtime.v1.StopContainerRequest */
export type StopContainerRequest = {
  readonly containerId?: string | undefined
  readonly timeout?: number | undefined
}

/** runtime.v1.StopContainerResponse */
export type StopContainerResponse = Record<string, never>

/** runtime.v1.RemoveContainerRequest */
export type RemoveContainerRequest = {
  readonly containerId?: string | undefined
}

/** runtime.v1.RemoveContainerResponse */
export type RemoveContainerResponse = Record<string, never>

/** runtime.v1.ListContainersRequest */
export type ListContainersRequest = {
  readonly filter?: ContainerFilter | undefined
}

/** runtime.v1.ContainerFilter */
export type ContainerFilter = {
  readonly id?: string | undefined
  readonly state?: ContainerStateValue | undefined
  readonly podSandboxId?: string | undefined
  readonly labelSelector?: Readonly<Record<string, string>> | undefined
}

/** runtime.v1.ContainerStateValue */
export type ContainerStateValue = {
  readonly state?: ContainerState | undefined
}

/** runtime.v1.ListContainersResponse */
export type ListContainersResponse = {
  readonly containers?: readonly Container[] | undefined
}

/** runtime.v1.Container */
export type Container = {
  readonly id?: string | undefined
  readonly podSandboxId?: string | undefined
  readonly metadata?: ContainerMetadata | undefined
  readonly image?: ImageSpec | undefined
  readonly imageRef?: string | undefined
  readonly state?: ContainerState | undefined
  readonly createdAt?: number | undefined
  readonly labels?: Readonly<Record<string, string>> | undefined
  readonly annotations?: Readonly<Record<string, string>> | undefined
  readonly imageId?: string | undefined
}

/** runtime.v1.ContainerStatusRequest */
export type ContainerStatusRequest = {
  readonly containerId?: string | undefined
  readonly verbose?: boolean | undefined
}

/** runtime.v1.ContainerStatusResponse */
export type ContainerStatusResponse = {
  readonly status?: ContainerStatus | undefined
  readonly info?: Readonly<Record<string, string>> | undefined
}

/** runtime.v1.UpdateContainerResourcesRequest */
export type UpdateContainerResourcesRequest = {
  readonly containerId?: string | undefined
  readonly linux?: LinuxContainerResources | undefined
  readonly annotations?: Readonly<Record<string, string>> | undefined
}

/** runtime.v1.UpdateContainerResourcesResponse */
export type UpdateContainerResourcesResponse = Record<string, never>

/** runtime.v1.ReopenContainerLogRequest */
export type ReopenContainerLogRequest = {
  readonly containerId?: string | undefined
}

/** runtime.v1.ReopenContainerLogResponse */
export type ReopenContainerLogResponse = Record<string, never>

/** runtime.v1.ExecSyncRequest */
export type ExecSyncRequest = {
  readonly containerId?: string | undefined
  readonly cmd?: readonly string[] | undefined
  readonly timeout?: number | undefined
}

/** runtime.v1.ExecSyncResponse */
export type ExecSyncResponse = {
  readonly stdout?: Buffer | undefined
  readonly stderr?: Buffer | undefined
  readonly exitCode?: number | undefined
}

/** runtime.v1.ExecRequest */
export type ExecRequest = {
  readonly containerId?: string | undefined
  readonly cmd?: readonly string[] | undefined
  readonly tty?: boolean | undefined
  readonly stdin?: boolean | undefined
  readonly stdout?: boolean | undefined
  readonly stderr?: boolean | undefined
}

/** runtime.v1.ExecResponse */
export type ExecResponse = {
  readonly url?: string | undefined
}

/** runtime.v1.AttachRequest */
export type AttachRequest = {
  readonly containerId?: string | undefined
  readonly stdin?: boolean | undefined
  readonly tty?: boolean | undefined
  readonly stdout?: boolean | undefined
  readonly stderr?: boolean | undefined
}

/** runtime.v1.AttachResponse */
export type AttachResponse = {
  readonly url?: string | undefined
}

/** runtime.v1.PortForwardRequest */
export type PortForwardRequest = {
  readonly podSandboxId?: string | undefined
  readonly port?: readonly number[] | undefined
}

/** runtime.v1.PortForwardResponse */
export type PortForwardResponse = {
  readonly url?: string | undefined
}

/** runtime.v1.ListContainerStatsRequest */
export type ListContainerStatsRequest = {
  readonly filter?: ContainerStatsFilter | undefined
}

/** runtime.v1.ContainerStatsFilter */
export type ContainerStatsFilter = {
  readonly id?: string | undefined
  readonly podSandboxId?: string | undefined
  readonly labelSelector?: Readonly<Record<string, string>> | undefined
}

/** runtime.v1.ListContainerStatsResponse */
export type ListContainerStatsResponse = {
  readonly stats?: readonly ContainerStats[] | undefined
}

/** runtime.v1.ContainerStats */
export type ContainerStats = {
  readonly attributes?: ContainerAttributes | undefined
  readonly cpu?: CpuUsage | undefined
  readonly memory?: MemoryUsage | undefined
  readonly writableLayer?: FilesystemUsage | undefined
}

/** runtime.v1.ContainerAttributes */
export type ContainerAttributes = {
  readonly id?: string | undefined
  readonly metadata?: ContainerMetadata | undefined
  readonly labels?: Readonly<Record<string, string>> | undefined
  readonly annotations?: Readonly<Record<string, string>> | undefined
}

/** runtime.v1.CpuUsage */
export type CpuUsage = {
  readonly timestamp?: number | undefined
  readonly usageCoreNanoSeconds?: UInt64Value | undefined
  readonly usageNanoCores?: UInt64Value | undefined
}

/** runtime.v1.UInt64Value */
export type UInt64Value = {
  readonly value?: number | undefined
}

/** runtime.v1.MemoryUsage */
export type MemoryUsage = {
  readonly timestamp?: number | undefined
  readonly workingSetBytes?: UInt64Value | undefined
  readonly availableBytes?: UInt64Value | undefined
  readonly usageBytes?: UInt64Value | undefined
  readonly rssBytes?: UInt64Value | undefined
  readonly pageFaults?: UInt64Value | undefined
  readonly majorPageFaults?: UInt64Value | undefined
}

/** runtime.v1.FilesystemUsage */
export type FilesystemUsage = {
  readonly timestamp?: number | undefined
  readonly fsId?: FilesystemIdentifier | undefined
  readonly usedBytes?: UInt64Value | undefined
  readonly inodesUsed?: UInt64Value | undefined
}

/** runtime.v1.FilesystemIdentifier */
export type FilesystemIdentifier = {
  readonly mountpoint?: string | undefined
}

/** runtime.v1.ListImagesRequest */
export type ListImagesRequest = {
  readonly filter?: ImageFilter | undefined
}

/** runtime.v1.ImageFilter */
export type ImageFilter = {
  readonly image?: ImageSpec | undefined
}

/** runtime.v1.ListImagesResponse */
export type ListImagesResponse = {
  readonly images?: readonly Image[] | undefined
}

/** runtime.v1.Image */
export type Image = {
  readonly id?: string | undefined
  readonly repoTags?: readonly string[] | undefined
  readonly repoDigests?: readonly string[] | undefined
  readonly size?: number | undefined
  readonly uid?: Int64Value | undefined
  readonly username?: string | undefined
  readonly spec?: ImageSpec | undefined
  readonly pinned?: boolean | undefined
}

/** runtime.v1.ImageStatusRequest */
export type ImageStatusRequest = {
  readonly image?: ImageSpec | undefined
  readonly verbose?: boolean | undefined
}

/** runtime.v1.ImageStatusResponse */
export type ImageStatusResponse = {
  readonly image?: Image | undefined
  readonly info?: Readonly<Record<string, string>> | undefined
}

/** runtime.v1.PullImageRequest */
export type PullImageRequest = {
  readonly image?: ImageSpec | undefined
  readonly auth?: AuthConfig | undefined
  readonly sandboxConfig?: PodSandboxConfig | undefined
}

/** runtime.v1.AuthConfig */
export type AuthConfig = {
  readonly username?: string | undefined
  readonly password?: string | undefined
  readonly auth?: string | undefined
  readonly serverAddress?: string | undefined
  readonly identityToken?: string | undefined
  readonly registryToken?: string | undefined
}

/** runtime.v1.PullImageResponse */
export type PullImageResponse = {
  readonly imageRef?: string | undefined
}

/** runtime.v1.RemoveImageRequest */
export type RemoveImageRequest = {
  readonly image?: ImageSpec | undefined
}

/** runtime.v1.RemoveImageResponse */
export type RemoveImageResponse = Record<string, never>

/** runtime.v1.ImageFsInfoRequest */
export type ImageFsInfoRequest = Record<string, never>

/** runtime.v1.ImageFsInfoResponse */
export type ImageFsInfoResponse = {
  readonly imageFilesystems?: readonly FilesystemUsage[] | undefined
  readonly containerFilesystems?: readonly FilesystemUsage[] | undefined
}

/** containerd.services.containers.v1.GetContainerRequest */
export type GetContainerRequest = {
  readonly id?: string | undefined
}

/** containerd.services.containers.v1.GetContainerResponse */
export type GetContainerResponse = Record<string, never>

/** containerd.services.events.v1.SubscribeRequest */
export type SubscribeRequest = {
  readonly filters?: readonly string[] | undefined
}

/** containerd.services.events.v1.Envelope */
export type Envelope = {
  readonly topic?: string | undefined
  readonly event?: PackedEvent | undefined
}

/** containerd.services.events.v1.PackedEvent */
export type PackedEvent = {
  readonly value?: ContainerEvent | undefined
}

/** containerd.services.events.v1.ContainerEvent */
export type ContainerEvent = {
  readonly containerId?: string | undefined
}

/** containerd.services.leases.v1.Lease */
export type Lease = {
  readonly id?: string | undefined
  readonly createdAt?: LeaseTime | undefined
  readonly labels?: Readonly<Record<string, string>> | undefined
}

/** containerd.services.leases.v1.LeaseTime */
export type LeaseTime = {
  readonly seconds?: number | undefined
  readonly nanos?: number | undefined
}

/** containerd.services.leases.v1.LeaseResource */
export type LeaseResource = {
  readonly id?: string | undefined
  readonly type?: string | undefined
}

/** containerd.services.leases.v1.ListLeasesRequest */
export type ListLeasesRequest = Record<string, never>

/** containerd.services.leases.v1.ListLeasesResponse */
export type ListLeasesResponse = {
  readonly leases?: readonly Lease[] | undefined
}

/** containerd.services.leases.v1.ListLeaseResourcesRequest */
export type ListLeaseResourcesRequest = {
  readonly id?: string | undefined
}

/** containerd.services.leases.v1.ListLeaseResourcesResponse */
export type ListLeaseResourcesResponse = {
  readonly resources?: readonly LeaseResource[] | undefined
}

/** containerd.services.leases.v1.DeleteLeaseRequest */
export type DeleteLeaseRequest = {
  readonly id?: string | undefined
  readonly sync?: boolean | undefined
}

/** containerd.services.leases.v1.DeleteLeaseResponse */
export type DeleteLeaseResponse = Record<string, never>

/** The messages of each method. */
export interface Methods {
  Version: { request: VersionRequest; response: VersionResponse }
  Status: { request: StatusRequest; response: StatusResponse }
  RuntimeConfig: { request: RuntimeConfigRequest; response: RuntimeConfigResponse }
  RunPodSandbox: { request: RunPodSandboxRequest; response: RunPodSandboxResponse }
  StopPodSandbox: { request: StopPodSandboxRequest; response: StopPodSandboxResponse }
  RemovePodSandbox: { request: RemovePodSandboxRequest; response: RemovePodSandboxResponse }
  PodSandboxStatus: { request: PodSandboxStatusRequest; response: PodSandboxStatusResponse }
  ListPodSandbox: { request: ListPodSandboxRequest; response: ListPodSandboxResponse }
  CreateContainer: { request: CreateContainerRequest; response: CreateContainerResponse }
  StartContainer: { request: StartContainerRequest; response: StartContainerResponse }
  StopContainer: { request: StopContainerRequest; response: StopContainerResponse }
  RemoveContainer: { request: RemoveContainerRequest; response: RemoveContainerResponse }
  ListContainers: { request: ListContainersRequest; response: ListContainersResponse }
  ContainerStatus: { request: ContainerStatusRequest; response: ContainerStatusResponse }
  UpdateContainerResources: {
    request: UpdateContainerResourcesRequest
    response: UpdateContainerResourcesResponse
  }
  ReopenContainerLog: { request: ReopenContainerLogRequest; response: ReopenContainerLogResponse }
  ExecSync: { request: ExecSyncRequest; response: ExecSyncResponse }
  Exec: { request: ExecRequest; response: ExecResponse }
  Attach: { request: AttachRequest; response: AttachResponse }
  PortForward: { request: PortForwardRequest; response: PortForwardResponse }
  ListContainerStats: { request: ListContainerStatsRequest; response: ListContainerStatsResponse }
  ListImages: { request: ListImagesRequest; response: ListImagesResponse }
  ImageStatus: { request: ImageStatusRequest; response: ImageStatusResponse }
  PullImage: { request: PullImageRequest; response: PullImageResponse }
  RemoveImage: { request: RemoveImageRequest; response: RemoveImageResponse }
  ImageFsInfo: { request: ImageFsInfoRequest; response: ImageFsInfoResponse }
  Get: { request: GetContainerRequest; response: GetContainerResponse }
  Subscribe: { request: SubscribeRequest; response: Envelope }
  List: { request: ListLeasesRequest; response: ListLeasesResponse }
  ListResources: { request: ListLeaseResourcesRequest; response: ListLeaseResourcesResponse }
  Delete: { request: DeleteLeaseRequest; response: DeleteLeaseResponse }
}
