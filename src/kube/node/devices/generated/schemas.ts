// Generated from proto/devices by `node src/proto/generator/generate.ts`. Do not edit.

import type { ProtoFieldRow, ProtoMethodRow } from '../../../../proto/tables/index.ts'
import type { Methods } from './messages.ts'

/** The fields of each message. */
export const messageFields: Readonly<Record<string, readonly ProtoFieldRow[]>> = {
  Empty: [],
  RegisterRequest: [
    [1, 'version', 'string'],
    [2, 'endpoint', 'string'],
    [3, 'resourceName', 'string'],
  ],
  DevicePluginOptions: [
    [1, 'preStartRequired', 'bool'],
    [2, 'getPreferredAllocationAvailable', 'bool'],
  ],
  DeviceList: [[1, 'devices', 'PluginDevice', 'repeated']],
  PluginDevice: [
    [1, 'id', 'string'],
    [2, 'health', 'string'],
    [3, 'topology', 'Topology'],
  ],
  Topology: [[1, 'nodes', 'NumaNode', 'repeated']],
  NumaNode: [[1, 'id', 'int64']],
  DeviceIds: [[1, 'ids', 'string', 'repeated']],
  DeviceIdLists: [[1, 'containers', 'DeviceIds', 'repeated']],
  PreferenceRequests: [[1, 'containers', 'PreferenceRequest', 'repeated']],
  PreferenceRequest: [
    [1, 'available', 'string', 'repeated'],
    [2, 'required', 'string', 'repeated'],
    [3, 'size', 'int32'],
  ],
  AllocateResponse: [[1, 'containers', 'ContainerEdits', 'repeated']],
  ContainerEdits: [
    [1, 'envs', 'string', 'map'],
    [2, 'mounts', 'HostMount', 'repeated'],
    [3, 'devices', 'DeviceFile', 'repeated'],
    [4, 'annotations', 'string', 'map'],
    [5, 'cdiDevices', 'CdiDevice', 'repeated'],
  ],
  HostMount: [
    [1, 'containerPath', 'string'],
    [2, 'hostPath', 'string'],
    [3, 'readonly', 'bool'],
  ],
  DeviceFile: [
    [1, 'containerPath', 'string'],
    [2, 'hostPath', 'string'],
    [3, 'permissions', 'string'],
  ],
  CdiDevice: [[1, 'name', 'string']],
  ClaimList: [[1, 'claims', 'ClaimName', 'repeated']],
  ClaimName: [
    [1, 'namespace', 'string'],
    [2, 'uid', 'string'],
    [3, 'name', 'string'],
  ],
  PrepareResponse: [[1, 'claims', 'PrepareEntry', 'repeated']],
  PrepareEntry: [
    [1, 'uid', 'string'],
    [2, 'result', 'PrepareResult'],
  ],
  PrepareResult: [
    [1, 'devices', 'PreparedDevice', 'repeated'],
    [2, 'error', 'string'],
  ],
  PreparedDevice: [
    [1, 'requestNames', 'string', 'repeated'],
    [2, 'poolName', 'string'],
    [3, 'deviceName', 'string'],
    [4, 'cdiDeviceIds', 'string', 'repeated'],
  ],
  UnprepareResponse: [[1, 'claims', 'UnprepareEntry', 'repeated']],
  UnprepareEntry: [
    [1, 'uid', 'string'],
    [2, 'result', 'UnprepareResult'],
  ],
  UnprepareResult: [[1, 'error', 'string']],
  PodResourcesList: [[1, 'pods', 'PodResources', 'repeated']],
  AllocatableResources: [[1, 'devices', 'ResourceDevices', 'repeated']],
  PodResourcesRequest: [
    [1, 'name', 'string'],
    [2, 'namespace', 'string'],
  ],
  PodResourcesResponse: [[1, 'pod', 'PodResources']],
  PodResources: [
    [1, 'name', 'string'],
    [2, 'namespace', 'string'],
    [3, 'containers', 'ContainerResources', 'repeated'],
  ],
  ContainerResources: [
    [1, 'name', 'string'],
    [2, 'devices', 'ResourceDevices', 'repeated'],
    [5, 'claims', 'ClaimResources', 'repeated'],
  ],
  ResourceDevices: [
    [1, 'resourceName', 'string'],
    [2, 'ids', 'string', 'repeated'],
    [3, 'topology', 'Topology'],
  ],
  ClaimResources: [
    [2, 'name', 'string'],
    [3, 'namespace', 'string'],
    [4, 'devices', 'ClaimedDevice', 'repeated'],
  ],
  ClaimedDevice: [
    [1, 'cdiDevices', 'CdiDevice', 'repeated'],
    [2, 'driverName', 'string'],
    [3, 'poolName', 'string'],
    [4, 'deviceName', 'string'],
  ],
}

/** The values of each enum. */
export const enumValues: Readonly<Record<string, Readonly<Record<string, number>>>> = {}

/** The service and messages of each method. */
export const methodRows: Readonly<Record<keyof Methods, ProtoMethodRow>> = {
  Register: ['v1beta1.Registration', 'RegisterRequest', 'Empty'],
  GetDevicePluginOptions: ['v1beta1.DevicePlugin', 'Empty', 'DevicePluginOptions'],
  ListAndWatch: ['v1beta1.DevicePlugin', 'Empty', 'DeviceList'],
  GetPreferredAllocation: ['v1beta1.DevicePlugin', 'PreferenceRequests', 'DeviceIdLists'],
  Allocate: ['v1beta1.DevicePlugin', 'DeviceIdLists', 'AllocateResponse'],
  PreStartContainer: ['v1beta1.DevicePlugin', 'DeviceIds', 'Empty'],
  NodePrepareResources: [
    'k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin',
    'ClaimList',
    'PrepareResponse',
  ],
  NodeUnprepareResources: [
    'k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin',
    'ClaimList',
    'UnprepareResponse',
  ],
  List: ['v1.PodResourcesLister', 'Empty', 'PodResourcesList'],
  GetAllocatableResources: ['v1.PodResourcesLister', 'Empty', 'AllocatableResources'],
  Get: ['v1.PodResourcesLister', 'PodResourcesRequest', 'PodResourcesResponse'],
}
