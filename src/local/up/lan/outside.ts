import { access, constants, readFile } from 'node:fs/promises'
import { transact } from '../../../kube/network/nft.ts'
import { findProgram } from '../../../os/index.ts'
import { hostManager, installCommand } from '../../../machines/doctor/host-checks/programs.ts'
import { OUTSIDE_CIDR, OUTSIDE_DNS_IP } from './addresses.ts'
import type { IsolationNamespaces } from '../../../os/isolation/namespaces.ts'
import { ScriptProcess } from '../../../os/isolation/script-process.ts'

const TAP = 'tap0'
const MASQUERADE = `table ip outside {
  chain postrouting {
    type nat hook postrouting priority srcnat
    oifname "${TAP}" masquerade
  }
}
`

/**
 * Connects the LAN to whatever the host reaches, except the host's loopback. slirp4netns turns the
 * LAN's packets into ordinary sockets, so the host needs no link or rule. Rejects with the cause.
 */
export async function connectOutside({
  holder,
  ids,
  enter,
}: IsolationNamespaces): Promise<ScriptProcess> {
  if (findProgram('slirp4netns') === undefined) {
    throw new Error(
      `slirp4netns is not installed; run ${installCommand(['slirp4netns'], hostManager())}`,
    )
  }
  await access('/dev/net/tun', constants.R_OK | constants.W_OK).catch((cause: unknown) => {
    throw new Error('this user cannot open /dev/net/tun', { cause })
  })
  await transact([MASQUERADE], enter)
  const own = `/proc/${holder.pid}/ns`
  const slirp = [
    'slirp4netns',
    '--configure',
    '--disable-host-loopback',
    '--enable-seccomp',
    `--cidr=${OUTSIDE_CIDR}`,
    '--ready-fd=3',
    '--exit-fd=4',
    '--netns-type=path',
    ...(ids === 'root' ? [] : [`--userns-path=${own}/user`]),
    `${own}/net`,
    TAP,
  ]
  // It writes one byte and closes the descriptor when it is ready. It exits when its input closes.
  const script = new ScriptProcess(['sh', '-c', 'exec "$@" 3>&1 4<&0 >/dev/null', 'sh', ...slirp])
  await script.expectLine()
  return script
}

/** The text of a machine's /etc/resolv.conf, with the host's search domains. */
export async function resolvConfText(): Promise<string> {
  const host = await readFile('/etc/resolv.conf', 'utf8').catch(() => '')
  const search = host.match(/^search\s.*$/gm) ?? []
  return [`nameserver ${OUTSIDE_DNS_IP}`, ...search, ''].join('\n')
}
