/** testing/protocol: the messages between a test and the process of its cluster. */
import type { KubeObject } from '../../../kube/api/objects/resource.ts'

/** The internal `keelson` command that runs a test's cluster. */
export const TEST_CLUSTER_COMMAND = '__test-cluster'

/** The checked options of a cluster. Paths are absolute. */
export interface TestClusterSettings {
  readonly members: number
  readonly nodes: number
  readonly controllers: boolean
  readonly crds: readonly string[]
  readonly dataDir: string | undefined
  readonly verbose: boolean
}

/** A member of the store, named `m1`, `m2` and so on, and its client URL. */
export interface ClusterMember {
  readonly name: string
  readonly endpoint: string
}

/** Where a started cluster is reached. */
export interface TestClusterAddresses {
  readonly kubeconfig: string
  readonly members: readonly ClusterMember[]
}

/** Where manifests come from: YAML text, a file or folder, or an object. */
export type TestManifestSource =
  { readonly text: string } | { readonly path: string } | { readonly object: unknown }

/** An object as the API server has stored it. */
export type AppliedObject = KubeObject & { readonly [field: string]: unknown }

/** What a test can ask of its cluster. `TestCluster` describes each call. */
export interface TestClusterCalls {
  start(settings: TestClusterSettings): Promise<TestClusterAddresses>
  apply(sources: readonly TestManifestSource[]): Promise<readonly AppliedObject[]>
  leader(): Promise<string | undefined>
  kill(name?: string): Promise<string>
  restart(name?: string): Promise<void>
  isolate(name?: string): Promise<string>
  heal(name?: string): Promise<void>
}

/** The cluster names its temporary folder first, in case it is killed. */
export interface TempFolderNotice {
  readonly folder: string
}
