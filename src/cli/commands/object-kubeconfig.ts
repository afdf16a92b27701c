import { existsSync } from 'node:fs'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { Command, InvalidArgumentError } from 'commander'
import { directory, httpsUrl } from '../flags/read-argument.ts'

const NODE_NAME = /^(?=.{1,253}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/

interface KubeconfigFlags {
  readonly node: string
  readonly address: string
  readonly server: string
  readonly objectKeysDir: string
}

/** `keelson object kubeconfig`: the credentials of a node on another machine. */
export function nodeKubeconfigCommand(): Command {
  return new Command('kubeconfig')
    .description('print the kubeconfig of a node, for keelson agent; it gives full access')
    .requiredOption('--node <name>', 'name of the node', nodeName)
    .requiredOption('--address <ip>', 'address under which the API server reaches it', ipAddress)
    .requiredOption('--server <url>', 'URL under which the node reaches the API server', httpsUrl)
    .requiredOption('--object-keys-dir <dir>', "directory of the API server's CA", directory)
    .action(print)
}

/** Parses the value of a flag that takes an IP address. */
export function ipAddress(text: string): string {
  if (isIP(text) !== 0 && !text.includes('%')) return text
  throw new InvalidArgumentError('Expected an IP address')
}

/** Parses the name of a node. */
export function nodeName(text: string): string {
  if (NODE_NAME.test(text)) return text
  throw new InvalidArgumentError('Expected a DNS name in lower case, such as node-1')
}

/** Throws unless the directory has a CA. A mistyped one would get a new CA that nothing trusts. */
export function checkKeysDir(keysDir: string, server: string): void {
  if (existsSync(join(keysDir, 'ca.crt'))) return
  const advice = `the API server creates it on its first request: curl -k ${server}/version`
  throw new Error(`${keysDir} has no ca.crt; ${advice}`)
}

async function print(flags: KubeconfigFlags): Promise<void> {
  const { node: name, address, server, objectKeysDir: keysDir } = flags
  checkKeysDir(keysDir, server)
  const { nodeKubeconfig } = await import('../../kube/control-plane/node-kubeconfig.ts')
  process.stdout.write(await nodeKubeconfig({ keysDir, server, name, address }))
}
