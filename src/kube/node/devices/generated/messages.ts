// Generated from proto/devices by `node src/proto/generator/generate.ts`. Do not edit.

/** v1beta1.Empty */
export type Empty = Record<string, never>

/** v1beta1.RegisterRequest */
export type RegisterRequest = {
  readonly version?: string | undefined
  readonly endpoint?: string | undefined
  readonly resourceName?: string | undefined
}

/** v1beta1.DevicePluginOptions */
export type DevicePluginOptions = {
  readonly preStartRequired?: boolean | undefined
  readonly getPreferredAllocationAvailable?: boolean | undefined
}

/** v1beta1.DeviceList */
export type DeviceList = {
  readonly devices?: readonly PluginDevice[] | undefined
}

/** v1beta1.PluginDevice */
export type PluginDevice = {
  readonly id?: string | undefined
  readonly health?: string | undefined
  readonly topology?: Topology | undefined
}

/** v1beta1.Topology */
export type Topology = {
  readonly nodes?: readonly NumaNode[] | undefined
}

/** v1beta1.NumaNode */
export type NumaNode = {
  readonly id?: number | undefined
}

/** v1beta1.DeviceIds */
export type DeviceIds = {
  readonly ids?: readonly string[] | undefined
}

/** v1beta1.DeviceIdLists */
export type DeviceIdLists = {
  readonly containers?: readonly DeviceIds[] | undefined
}

/** v1beta1.PreferenceRequests */
export type PreferenceRequests = {
  readonly containers?: readonly PreferenceRequest[] | undefined
}

/** v1beta1.PreferenceRequest */
export type PreferenceRequest = {
  readonly available?: readonly string[] | undefined
  readonly required?: readonly string[] | undefined
  readonly size?: number | undefined
}

/** v1beta1.AllocateResponse */
export type AllocateResponse = {
  readonly containers?: readonly ContainerEdits[] | undefined
}

/** v1beta1.ContainerEdits */
export type ContainerEdits = {
  readonly envs?: Readonly<Record<string, string>> | undefined
  readonly mounts?: readonly HostMount[] | undefined
  readonly devices?: readonly DeviceFile[] | undefined
  readonly annotations?: Readonly<Record<string, string>> | undefined
  readonly cdiDevices?: readonly CdiDevice[] | undefined
}

/** v1beta1.HostMount */
export type HostMount = {
  readonly containerPath?: string | undefined
  readonly hostPath?: string | undefined
  readonly readonly?: boolean | undefined
}

/** v1beta1.DeviceFile */
export type DeviceFile = {
  readonly containerPath?: string | undefined
  readonly hostPath?: string | undefined
  readonly permissions?: string | undefined
}

/** v1beta1.CdiDevice */
export type CdiDevice = {
  readonly name?: string | undefined
}

/** k8s.io.kubelet.pkg.apis.dra.v1.ClaimList */
export type ClaimList = {
  readonly claims?: readonly ClaimName[] | undefined
}

/** k8s.io.kubelet.pkg.apis.dra.v1.ClaimName */
export type ClaimName = {
  readonly namespace?: string | undefined
  readonly uid?: string | undefined
  readonly name?: string | undefined
}

/** k8s.io.kubelet.pkg.apis.dra.v1.PrepareResponse */
export type PrepareResponse = {
  readonly claims?: readonly PrepareEntry[] | undefined
}

/** k8s.io.kubelet.pkg.apis.dra.v1.PrepareEntry */
export type PrepareEntry = {
  readonly uid?: string | undefined
  readonly result?: PrepareResult | undefined
}

/** k8s.io.kubelet.pkg.apis.dra.v1.PrepareResult */
export type PrepareResult = {
  readonly devices?: readonly PreparedDevice[] | undefined
  readonly error?: string | undefined
}

/** k8s.io.kubelet.pkg.apis.dra.v1.PreparedDevice */
export type PreparedDevice = {
  readonly requestNames?: readonly string[] | undefined
  readonly poolName?: string | undefined
  readonly deviceName?: string | undefined
  readonly cdiDeviceIds?: readonly string[] | undefined
}

/** k8s.io.kubelet.pkg.apis.dra.v1.UnprepareResponse */
export type UnprepareResponse = {
  readonly claims?: readonly UnprepareEntry[] | undefined
}

/** k8s.io.kubelet.pkg.apis.dra.v1.UnprepareEntry */
export type UnprepareEntry = {
  readonly uid?: string | undefined
  readonly result?: UnprepareResult | undefined
}

/** k8s.io.kubelet.pkg.apis.dra.v1.UnprepareResult */
export type UnprepareResult = {
  readonly error?: string | undefined
}

/** v1.PodResourcesList */
export type PodResourcesList = {
  readonly pods?: readonly PodResources[] | undefined
}

/** v1.AllocatableResources */
export type AllocatableResources = {
  readonly devices?: readonly ResourceDevices[] | undefined
}

/** v1.PodResourcesRequest */
export type PodResourcesRequest = {
  readonly name?: string | undefined
  readonly namespace?: string | undefined
}

/** v1.PodResourcesResponse */
export type PodResourcesResponse = {
  readonly pod?: PodResources | undefined
}

/** v1.PodResources */
export type PodResources = {
  readonly name?: string | undefined
  readonly namespace?: string | undefined
  readonly containers?: readonly ContainerResources[] | undefined
}

/** v1.ContainerResources */
export type ContainerResources = {
  readonly name?: string | undefined
  readonly devices?: readonly ResourceDevices[] | undefined
  readonly claims?: readonly ClaimResources[] | undefined
}

/** v1.ResourceDevices */
export type ResourceDevices = {
  readonly resourceName?: string | undefined
  readonly ids?: readonly string[] | undefined
  readonly topology?: Topology | undefined
}

/** v1.ClaimResources */
export type ClaimResources = {
  readonly name?: string | undefined
  readonly namespace?: string | undefined
  readonly devices?: readonly ClaimedDevice[] | undefined
}

/** v1.ClaimedDevice */
export type ClaimedDevice = {
  readonly cdiDevices?: readonly CdiDevice[] | undefined
  readonly driverName?: string | undefined
  readonly poolName?: string | undefined
  readonly deviceName?: string | undefined
}

/** The messages of each method. */
export interface Methods {
  Register: { request: RegisterRequest; response: Empty }
  GetDevicePluginOptions: { request: Empty; response: DevicePluginOptions }
  ListAndWatch: { request: Empty; response: DeviceList }
  GetPreferredAllocation: { request: PreferenceRequests; response: DeviceIdLists }
  Allocate: { request: DeviceIdLists; response: AllocateResponse }
  PreStartContainer: { request: DeviceIds; response: Empty }
  NodePrepareResources: { request: ClaimList; response: PrepareResponse }
  NodeUnprepareResources: { request: ClaimList; response: UnprepareResponse }
  List: { request: Empty; response: PodResourcesList }
  GetAllocatableResources: { request: Empty; response: AllocatableResources }
  Get: { request: PodResourcesRequest; response: PodResourcesResponse }
}
