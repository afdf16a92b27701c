// A machine of k3s or kubeadm, as plain data. It names files, and holds none of their secrets.
import type { GivenSettingTexts } from '../../base/settings/setting.ts'
import type { TakeoverDistribution } from './objects/origin.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/** Where a server keeps its objects. */
export type TakeoverDatastoreLocation =
  | { readonly type: 'sqlite'; readonly file: string }
  | {
      readonly type: 'etcd'
      readonly dataDir: string
      /** The files with which a client reaches it while it runs. */
      readonly tls: Readonly<Record<'ca' | 'cert' | 'key', string>>
    }

/** What only the machine with the control plane has. */
export interface TakeoverSourceControlPlane {
  readonly store: TakeoverDatastoreLocation
  /** The files and folders to copy, by their name in Keelson's folder of keys. */
  readonly keys: Readonly<Record<string, string>>
  /** The flags that name a file of `keys`, with that name. */
  readonly fileFlags: Readonly<Record<string, string>>
  /** The API server's certificate, whose names the new one must have too. */
  readonly servingCertificate: string
  /** The certificate in the administrator's kubeconfig, if only the old service renews it. */
  readonly adminCertificate?: string
  /** The one address at which the API listens. Undefined if it listens on all. */
  readonly bindAddress?: string | undefined
}

/** One of several servers. */
export interface TakeoverServerAddress {
  readonly name: string
  readonly ip: string
}

export interface TakeoverSourceMachine {
  readonly distribution: TakeoverDistribution
  /** The systemd unit that runs it. */
  readonly unit: string
  /** The socket of its containerd. */
  readonly runtimeSocket: string
  /** The folders that its uninstall script deletes. */
  readonly uninstalledDirs: readonly string[]
  /** k3s's own script, which removes what its pods leave behind. */
  readonly killall?: string | undefined
  /** The kubelet's. Its certificate names the node, and Keelson's API accepts it too. */
  readonly kubeconfig: string
  /** The URL of the API, where it differs from the kubeconfig's. */
  readonly url?: string | undefined
  /** The servers that a worker knows beside `url`, whose name their certificate may lack. */
  readonly otherUrls?: readonly string[]
  /** k3s's data directory. */
  readonly dataDir?: string
  /** k3s's registries.yaml, which may be missing. */
  readonly registriesFile?: string | undefined
  /** The files of the user's own static pods. */
  readonly staticPods: readonly string[]
  readonly server?: TakeoverSourceControlPlane | undefined
  /** Its settings, as flags of `keelson init`. */
  readonly given: GivenSettingTexts
}

/** A machine, and what its settings and files say about a takeover. */
export interface TakeoverMachineInspection {
  readonly old: TakeoverSourceMachine
  readonly findings: readonly HealthFinding[]
}

/** Undefined for a `bind-address` that means all addresses. */
export function boundTo(address: string | undefined): string | undefined {
  return address === '0.0.0.0' || address === '::' ? undefined : address
}
