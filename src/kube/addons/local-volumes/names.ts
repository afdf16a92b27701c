import type { NodeGetInfoResponse } from '../../csi-protocol/generated/messages.ts'

/** The name of Keelson's CSI driver on local folders. */
export const LOCAL_DRIVER = 'local.csi.keelson.io'

/** The driver's topology key. Its value is the name of a node. */
export const NODE_KEY = 'local.csi.keelson.io/node'

/** The file in the driver's folder that lists the cgroups which a copy has frozen. */
export const FROZEN_FILE = 'frozen'

/** The file in the driver's folder that lists the post hooks which a backup has yet to run. */
export const OWED_HOOKS_FILE = 'owed-hooks.json'

/** What the driver says about its node. */
export function nodeInfoOf(nodeName: string): NodeGetInfoResponse {
  return { nodeId: nodeName, accessibleTopology: { segments: { [NODE_KEY]: nodeName } } }
}
