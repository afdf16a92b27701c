/**
 * The etcd version that is reported. It is the latest patch release, since scanners judge by it.
 */
export const API_VERSION = '3.7.3'

/** The cluster version that this member proposes: the API version with patch 0. */
export const CLUSTER_VERSION = '3.7.0'

/** The storage version that is reported to clients. In etcd it follows the API version. */
export const STORAGE_VERSION = '3.7.0'
