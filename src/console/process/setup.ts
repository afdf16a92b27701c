import type { RpcServerTls } from '../../rpc/index.ts'

/** The internal `keelson` command that a member starts its console with. */
export const CONSOLE_COMMAND = '__console'

/** Where in its data directory a member gives out links, and redeems them for its console. */
export const CONSOLE_SOCKET = 'member/console.sock'

/** The settings of a member's console. */
export interface ConsoleSetup {
  /** The URL of each listener. */
  readonly urls: readonly string[]
  readonly dataDir: string
  /** The member's certificate, if it has one. */
  readonly tls: RpcServerTls | undefined
  readonly clientUrls: readonly string[]
  /** The CA of clients' certificates; empty if there is none. */
  readonly caFile: string
  readonly needsCertificate: boolean
  /** The member's Kubernetes API, if it serves one. */
  readonly kube: { readonly url: string; readonly keysDir: string } | undefined
  readonly logsDebug: boolean
}
