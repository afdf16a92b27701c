// Generated from proto/csi by `node src/proto/generator/generate.ts`. Do not edit.

/** csi.v1.PluginService.PluginServiceType */
export type PluginServiceType =
  | 'UNKNOWN'
  | 'CONTROLLER_SERVICE'
  | 'VOLUME_ACCESSIBILITY_CONSTRAINTS'
  | 'GROUP_CONTROLLER_SERVICE'
  | 'SNAPSHOT_METADATA_SERVICE'
  | 'SNAPSHOT_ACCESSIBILITY_CONSTRAINTS'

/** csi.v1.VolumeExpansion.VolumeExpansionType */
export type VolumeExpansionType = 'UNKNOWN' | 'ONLINE' | 'OFFLINE'

/** csi.v1.AccessMode.AccessModeType */
export type AccessModeType =
  | 'UNKNOWN'
  | 'SINGLE_NODE_WRITER'
  | 'SINGLE_NODE_READER_ONLY'
  | 'MULTI_NODE_READER_ONLY'
  | 'MULTI_NODE_SINGLE_WRITER'
  | 'MULTI_NODE_MULTI_WRITER'
  | 'SINGLE_NODE_SINGLE_WRITER'
  | 'SINGLE_NODE_MULTI_WRITER'

/** csi.v1.ControllerRpc.ControllerRpcType */
export type ControllerRpcType =
  | 'UNKNOWN'
  | 'CREATE_DELETE_VOLUME'
  | 'PUBLISH_UNPUBLISH_VOLUME'
  | 'LIST_VOLUMES'
  | 'GET_CAPACITY'
  | 'CREATE_DELETE_SNAPSHOT'
  | 'LIST_SNAPSHOTS'
  | 'CLONE_VOLUME'
  | 'PUBLISH_READONLY'
  | 'EXPAND_VOLUME'
  | 'LIST_VOLUMES_PUBLISHED_NODES'
  | 'GET_VOLUME'
  | 'SINGLE_NODE_MULTI_WRITER'
  | 'MODIFY_VOLUME'
  | 'GET_SNAPSHOT'
  | 'GET_VOLUME_HEALTH'
  | 'LIST_VOLUME_HEALTH'

/** csi.v1.VolumeUsage.UsageUnit */
export type UsageUnit = 'UNKNOWN' | 'BYTES' | 'INODES'

/** csi.v1.NodeRpc.NodeRpcType */
export type NodeRpcType =
  | 'UNKNOWN'
  | 'STAGE_UNSTAGE_VOLUME'
  | 'GET_VOLUME_STATS'
  | 'EXPAND_VOLUME'
  | 'SINGLE_NODE_MULTI_WRITER'
  | 'VOLUME_MOUNT_GROUP'
  | 'GET_VOLUME_HEALTH'
  | 'GET_STORAGE_HEALTH'

/** csi.v1.GetPluginInfoRequest */
export type GetPluginInfoRequest = Record<string, never>

/** csi.v1.GetPluginInfoResponse */
export type GetPluginInfoResponse = {
  readonly name?: string | undefined
  readonly vendorVersion?: string | undefined
  readonly manifest?: Readonly<Record<string, string>> | undefined
}

/** csi.v1.GetPluginCapabilitiesRequest */
export type GetPluginCapabilitiesRequest = Record<string, never>

/** csi.v1.GetPluginCapabilitiesResponse */
export type GetPluginCapabilitiesResponse = {
  readonly capabilities?: readonly PluginCapability[] | undefined
}

/** csi.v1.PluginCapability */
export type PluginCapability = {
  readonly service?: PluginService | undefined
  readonly volumeExpansion?: VolumeExpansion | undefined
}

/** csi.v1.PluginService */
export type PluginService = {
  readonly type?: PluginServiceType | undefined
}

/** csi.v1.VolumeExpansion */
export type VolumeExpansion = {
  readonly type?: VolumeExpansionType | undefined
}

/** csi.v1.ProbeRequest */
export type ProbeRequest = Record<string, never>

/** csi.v1.ProbeResponse */
export type ProbeResponse = {
  readonly ready?: BoolValue | undefined
}

/** csi.v1.BoolValue */
export type BoolValue = {
  readonly value?: boolean | undefined
}

/** csi.v1.CreateVolumeRequest */
export type CreateVolumeRequest = {
  readonly name?: string | undefined
  readonly capacityRange?: CapacityRange | undefined
  readonly volumeCapabilities?: readonly VolumeCapability[] | undefined
  readonly parameters?: Readonly<Record<string, string>> | undefined
  readonly secrets?: Readonly<Record<string, string>> | undefined
  readonly volumeContentSource?: VolumeContentSource | undefined
  readonly accessibilityRequirements?: TopologyRequirement | undefined
  readonly mutableParameters?: Readonly<Record<string, string>> | undefined
}

/** csi.v1.CapacityRange */
export type CapacityRange = {
  readonly requiredBytes?: number | undefined
  readonly limitBytes?: number | undefined
}

/** csi.v1.VolumeCapability */
export type VolumeCapability = {
  readonly block?: BlockVolume | undefined
  readonly mount?: MountVolume | undefined
  readonly accessMode?: AccessMode | undefined
}

/** csi.v1.BlockVolume */
export type BlockVolume = Record<string, never>

/** csi.v1.MountVolume */
export type MountVolume = {
  readonly fsType?: string | undefined
  readonly mountFlags?: readonly string[] | undefined
  readonly volumeMountGroup?: string | undefined
}

/** csi.v1.AccessMode */
export type AccessMode = {
  readonly mode?: AccessModeType | undefined
}

/** csi.v1.VolumeContentSource */
export type VolumeContentSource = {
  readonly snapshot?: SnapshotSource | undefined
  readonly volume?: VolumeSource | undefined
}

/** csi.v1.SnapshotSource */
export type SnapshotSource = {
  readonly snapshotId?: string | undefined
}

/** csi.v1.VolumeSource */
export type VolumeSource = {
  readonly volumeId?: string | undefined
}

/** csi.v1.TopologyRequirement */
export type TopologyRequirement = {
  readonly requisite?: readonly Topology[] | undefined
  readonly preferred?: readonly Topology[] | undefined
}

/** csi.v1.Topology */
export type Topology = {
  readonly segments?: Readonly<Record<string, string>> | undefined
}

/** csi.v1.CreateVolumeResponse */
export type CreateVolumeResponse = {
  readonly volume?: Volume | undefined
}

/** csi.v1.Volume */
export type Volume = {
  readonly capacityBytes?: number | undefined
  readonly volumeId?: string | undefined
  readonly volumeContext?: Readonly<Record<string, string>> | undefined
  readonly contentSource?: VolumeContentSource | undefined
  readonly accessibleTopology?: readonly Topology[] | undefined
}

/** csi.v1.DeleteVolumeRequest */
export type DeleteVolumeRequest = {
  readonly volumeId?: string | undefined
  readonly secrets?: Readonly<Record<string, string>> | undefined
}

/** csi.v1.DeleteVolumeResponse */
export type DeleteVolumeResponse = Record<string, never>

/** csi.v1.ControllerPublishVolumeRequest */
export type ControllerPublishVolumeRequest = {
  readonly volumeId?: string | undefined
  readonly nodeId?: string | undefined
  readonly volumeCapability?: VolumeCapability | undefined
  readonly readonly?: boolean | undefined
  readonly secrets?: Readonly<Record<string, string>> | undefined
  readonly volumeContext?: Readonly<Record<string, string>> | undefined
}

/** csi.v1.ControllerPublishVolumeResponse */
export type ControllerPublishVolumeResponse = {
  readonly publishContext?: Readonly<Record<string, string>> | undefined
}

/** csi.v1.ControllerUnpublishVolumeRequest */
export type ControllerUnpublishVolumeRequest = {
  readonly volumeId?: string | undefined
  readonly nodeId?: string | undefined
  readonly secrets?: Readonly<Record<string, string>> | undefined
}

/** csi.v1.ControllerUnpublishVolumeResponse */
export type ControllerUnpublishVolumeResponse = Record<string, never>

/** csi.v1.ValidateVolumeCapabilitiesRequest */
export type ValidateVolumeCapabilitiesRequest = {
  readonly volumeId?: string | undefined
  readonly volumeContext?: Readonly<Record<string, string>> | undefined
  readonly volumeCapabilities?: readonly VolumeCapability[] | undefined
  readonly parameters?: Readonly<Record<string, string>> | undefined
  readonly secrets?: Readonly<Record<string, string>> | undefined
  readonly mutableParameters?: Readonly<Record<string, string>> | undefined
}

/** csi.v1.ValidateVolumeCapabilitiesResponse */
export type ValidateVolumeCapabilitiesResponse = {
  readonly confirmed?: Confirmed | undefined
  readonly message?: string | undefined
}

/** csi.v1.Confirmed */
export type Confirmed = {
  readonly volumeContext?: Readonly<Record<string, string>> | undefined
  readonly volumeCapabilities?: readonly VolumeCapability[] | undefined
  readonly parameters?: Readonly<Record<string, string>> | undefined
  readonly mutableParameters?: Readonly<Record<string, string>> | undefined
}

/** csi.v1.ListVolumesRequest */
export type ListVolumesRequest = {
  readonly maxEntries?: number | undefined
  readonly startingToken?: string | undefined
}

/** csi.v1.ListVolumesResponse */
export type ListVolumesResponse = {
  readonly entries?: readonly VolumeEntry[] | undefined
  readonly nextToken?: string | undefined
}

/** csi.v1.VolumeEntry */
export type VolumeEntry = {
  readonly volume?: Volume | undefined
  readonly status?: VolumeStatus | undefined
}

/** csi.v1.VolumeStatus */
export type VolumeStatus = {
  readonly publishedNodeIds?: readonly string[] | undefined
}

/** csi.v1.GetCapacityRequest */
export type GetCapacityRequest = {
  readonly volumeCapabilities?: readonly VolumeCapability[] | undefined
  readonly parameters?: Readonly<Record<string, string>> | undefined
  readonly accessibleTopology?: Topology | undefined
}

/** csi.v1.GetCapacityResponse */
export type GetCapacityResponse = {
  readonly availableCapacity?: number | undefined
  readonly maximumVolumeSize?: Int64Value | undefined
  readonly minimumVolumeSize?: Int64Value | undefined
}

/** csi.v1.Int64Value */
export type Int64Value = {
  readonly value?: number | undefined
}

/** csi.v1.ControllerGetCapabilitiesRequest */
export type ControllerGetCapabilitiesRequest = Record<string, never>

/** csi.v1.ControllerGetCapabilitiesResponse */
export type ControllerGetCapabilitiesResponse = {
  readonly capabilities?: readonly ControllerServiceCapability[] | undefined
}

/** csi.v1.ControllerServiceCapability */
export type ControllerServiceCapability = {
  readonly rpc?: ControllerRpc | undefined
}

/** csi.v1.ControllerRpc */
export type ControllerRpc = {
  readonly type?: ControllerRpcType | undefined
}

/** csi.v1.CreateSnapshotRequest */
export type CreateSnapshotRequest = {
  readonly sourceVolumeId?: string | undefined
  readonly name?: string | undefined
  readonly secrets?: Readonly<Record<string, string>> | undefined
  readonly parameters?: Readonly<Record<string, string>> | undefined
  readonly accessibilityRequirements?: TopologyRequirement | undefined
}

/** csi.v1.CreateSnapshotResponse */
export type CreateSnapshotResponse = {
  readonly snapshot?: Snapshot | undefined
}

/** csi.v1.Snapshot */
export type Snapshot = {
  readonly sizeBytes?: number | undefined
  readonly snapshotId?: string | undefined
  readonly sourceVolumeId?: string | undefined
  readonly creationTime?: Timestamp | undefined
  readonly readyToUse?: boolean | undefined
  readonly groupSnapshotId?: string | undefined
  readonly accessibleTopology?: readonly Topology[] | undefined
}

/** csi.v1.Timestamp */
export type Timestamp = {
  readonly seconds?: number | undefined
  readonly nanos?: number | undefined
}

/** csi.v1.DeleteSnapshotRequest */
export type DeleteSnapshotRequest = {
  readonly snapshotId?: string | undefined
  readonly secrets?: Readonly<Record<string, string>> | undefined
}

/** csi.v1.DeleteSnapshotResponse */
export type DeleteSnapshotResponse = Record<string, never>

/** csi.v1.ListSnapshotsRequest */
export type ListSnapshotsRequest = {
  readonly maxEntries?: number | undefined
  readonly startingToken?: string | undefined
  readonly sourceVolumeId?: string | undefined
  readonly snapshotId?: string | undefined
  readonly secrets?: Readonly<Record<string, string>> | undefined
}

/** csi.v1.ListSnapshotsResponse */
export type ListSnapshotsResponse = {
  readonly entries?: readonly SnapshotEntry[] | undefined
  readonly nextToken?: string | undefined
}

/** csi.v1.SnapshotEntry */
export type SnapshotEntry = {
  readonly snapshot?: Snapshot | undefined
}

/** csi.v1.ControllerExpandVolumeRequest */
export type ControllerExpandVolumeRequest = {
  readonly volumeId?: string | undefined
  readonly capacityRange?: CapacityRange | undefined
  readonly secrets?: Readonly<Record<string, string>> | undefined
  readonly volumeCapability?: VolumeCapability | undefined
}

/** csi.v1.ControllerExpandVolumeResponse */
export type ControllerExpandVolumeResponse = {
  readonly capacityBytes?: number | undefined
  readonly nodeExpansionRequired?: boolean | undefined
}

/** csi.v1.NodeStageVolumeRequest */
export type NodeStageVolumeRequest = {
  readonly volumeId?: string | undefined
  readonly publishContext?: Readonly<Record<string, string>> | undefined
  readonly stagingTargetPath?: string | undefined
  readonly volumeCapability?: VolumeCapability | undefined
  readonly secrets?: Readonly<Record<string, string>> | undefined
  readonly volumeContext?: Readonly<Record<string, string>> | undefined
}

/** csi.v1.NodeStageVolumeResponse */
export type NodeStageVolumeResponse = Record<string, never>

/** csi.v1.NodeUnstageVolumeRequest */
export type NodeUnstageVolumeRequest = {
  readonly volumeId?: string | undefined
  readonly stagingTargetPath?: string | undefined
}

/** csi.v1.NodeUnstageVolumeResponse */
export type NodeUnstageVolumeResponse = Record<string, never>

/** csi.v1.NodePublishVolumeRequest */
export type NodePublishVolumeRequest = {
  readonly volumeId?: string | undefined
  readonly publishContext?: Readonly<Record<string, string>> | undefined
  readonly stagingTargetPath?: string | undefined
  readonly targetPath?: string | undefined
  readonly volumeCapability?: VolumeCapability | undefined
  readonly readonly?: boolean | undefined
  readonly secrets?: Readonly<Record<string, string>> | undefined
  readonly volumeContext?: Readonly<Record<string, string>> | undefined
}

/** csi.v1.NodePublishVolumeResponse */
export type NodePublishVolumeResponse = Record<string, never>

/** csi.v1.NodeUnpublishVolumeRequest */
export type NodeUnpublishVolumeRequest = {
  readonly volumeId?: string | undefined
  readonly targetPath?: string | undefined
}

/** csi.v1.NodeUnpublishVolumeResponse */
export type NodeUnpublishVolumeResponse = Record<string, never>

/** csi.v1.NodeGetVolumeStatsRequest */
export type NodeGetVolumeStatsRequest = {
  readonly volumeId?: string | undefined
  readonly volumePath?: string | undefined
  readonly stagingTargetPath?: string | undefined
}

/** csi.v1.NodeGetVolumeStatsResponse */
export type NodeGetVolumeStatsResponse = {
  readonly usage?: readonly VolumeUsage[] | undefined
}

/** csi.v1.VolumeUsage */
export type VolumeUsage = {
  readonly available?: number | undefined
  readonly total?: number | undefined
  readonly used?: number | undefined
  readonly unit?: UsageUnit | undefined
}

/** csi.v1.NodeExpandVolumeRequest */
export type NodeExpandVolumeRequest = {
  readonly volumeId?: string | undefined
  readonly volumePath?: string | undefined
  readonly capacityRange?: CapacityRange | undefined
  readonly stagingTargetPath?: string | undefined
  readonly volumeCapability?: VolumeCapability | undefined
  readonly secrets?: Readonly<Record<string, string>> | undefined
}

/** csi.v1.NodeExpandVolumeResponse */
export type NodeExpandVolumeResponse = {
  readonly capacityBytes?: number | undefined
}

/** csi.v1.NodeGetCapabilitiesRequest */
export type NodeGetCapabilitiesRequest = Record<string, never>

/** csi.v1.NodeGetCapabilitiesResponse */
export type NodeGetCapabilitiesResponse = {
  readonly capabilities?: readonly NodeServiceCapability[] | undefined
}

/** csi.v1.NodeServiceCapability */
export type NodeServiceCapability = {
  readonly rpc?: NodeRpc | undefined
}

/** csi.v1.NodeRpc */
export type NodeRpc = {
  readonly type?: NodeRpcType | undefined
}

/** csi.v1.NodeGetInfoRequest */
export type NodeGetInfoRequest = Record<string, never>

/** csi.v1.NodeGetInfoResponse */
export type NodeGetInfoResponse = {
  readonly nodeId?: string | undefined
  readonly maxVolumesPerNode?: number | undefined
  readonly accessibleTopology?: Topology | undefined
}

/** pluginregistration.InfoRequest */
export type InfoRequest = Record<string, never>

/** pluginregistration.PluginInfo */
export type PluginInfo = {
  readonly type?: string | undefined
  readonly name?: string | undefined
  readonly endpoint?: string | undefined
  readonly supportedVersions?: readonly string[] | undefined
}

/** pluginregistration.RegistrationStatus */
export type RegistrationStatus = {
  readonly pluginRegistered?: boolean | undefined
  readonly error?: string | undefined
}

/** pluginregistration.RegistrationStatusResponse */
export type RegistrationStatusResponse = Record<string, never>

/** The messages of each method. */
export interface Methods {
  GetPluginInfo: { request: GetPluginInfoRequest; response: GetPluginInfoResponse }
  GetPluginCapabilities: {
    request: GetPluginCapabilitiesRequest
    response: GetPluginCapabilitiesResponse
  }
  Probe: { request: ProbeRequest; response: ProbeResponse }
  CreateVolume: { request: CreateVolumeRequest; response: CreateVolumeResponse }
  DeleteVolume: { request: DeleteVolumeRequest; response: DeleteVolumeResponse }
  ControllerPublishVolume: {
    request: ControllerPublishVolumeRequest
    response: ControllerPublishVolumeResponse
  }
  ControllerUnpublishVolume: {
    request: ControllerUnpublishVolumeRequest
    response: ControllerUnpublishVolumeResponse
  }
  ValidateVolumeCapabilities: {
    request: ValidateVolumeCapabilitiesRequest
    response: ValidateVolumeCapabilitiesResponse
  }
  ListVolumes: { request: ListVolumesRequest; response: ListVolumesResponse }
  GetCapacity: { request: GetCapacityRequest; response: GetCapacityResponse }
  ControllerGetCapabilities: {
    request: ControllerGetCapabilitiesRequest
    response: ControllerGetCapabilitiesResponse
  }
  CreateSnapshot: { request: CreateSnapshotRequest; response: CreateSnapshotResponse }
  DeleteSnapshot: { request: DeleteSnapshotRequest; response: DeleteSnapshotResponse }
  ListSnapshots: { request: ListSnapshotsRequest; response: ListSnapshotsResponse }
  ControllerExpandVolume: {
    request: ControllerExpandVolumeRequest
    response: ControllerExpandVolumeResponse
  }
  NodeStageVolume: { request: NodeStageVolumeRequest; response: NodeStageVolumeResponse }
  NodeUnstageVolume: { request: NodeUnstageVolumeRequest; response: NodeUnstageVolumeResponse }
  NodePublishVolume: { request: NodePublishVolumeRequest; response: NodePublishVolumeResponse }
  NodeUnpublishVolume: {
    request: NodeUnpublishVolumeRequest
    response: NodeUnpublishVolumeResponse
  }
  NodeGetVolumeStats: { request: NodeGetVolumeStatsRequest; response: NodeGetVolumeStatsResponse }
  NodeExpandVolume: { request: NodeExpandVolumeRequest; response: NodeExpandVolumeResponse }
  NodeGetCapabilities: {
    request: NodeGetCapabilitiesRequest
    response: NodeGetCapabilitiesResponse
  }
  NodeGetInfo: { request: NodeGetInfoRequest; response: NodeGetInfoResponse }
  GetInfo: { request: InfoRequest; response: PluginInfo }
  NotifyRegistrationStatus: { request: RegistrationStatus; response: RegistrationStatusResponse }
}
