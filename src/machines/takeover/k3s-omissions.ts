// What k3s does to a host or a node, and `--like k3s` does not.
import { readdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { unlessThrown } from '../../base/index.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { DROP_IN_DIR } from '../containerd/drop-ins.ts'
import { K3S } from '../../kube/control-plane/like-k3s/index.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/** Each completes "Keelson does not". The reference's table has a row for each, in these words. */
export const K3S_OMISSIONS: readonly string[] = [
  'change the timeouts of tracked connections',
  "add rules to the host's firewall",
  'install kubectl, crictl and ctr',
  "read containerd's templates and drop-ins",
  'find WebAssembly runtimes',
  'pull the images of a list',
  'import archives while it runs',
  'import archives in bzip2 or lz4',
  'run image credential providers',
  "read the kubelet's drop-ins",
  'free more disk space than eviction needs',
  'let pods set the sysctls for forwarding',
  'give a Node a provider id and an instance type',
  'use public name servers as a last resort',
  'serve UDP or IPv6 load balancers on loopback',
  'limit load balancers to labelled nodes',
  'keep load balancers off tainted nodes',
]

const CONTAINERD_ADVICE = `put the settings that you need into a file in ${DROP_IN_DIR} first`

/** The files that users write, and that have no effect here. A relative folder is k3s's own. */
const UNREAD_FILES = [
  { dir: 'agent/etc/containerd', names: /^config(-v3)?\.toml\.tmpl$/, advice: CONTAINERD_ADVICE },
  { dir: 'agent/etc/containerd/config.toml.d', names: /\.toml$/, advice: CONTAINERD_ADVICE },
  { dir: 'agent/etc/containerd/config-v3.toml.d', names: /\.toml$/, advice: CONTAINERD_ADVICE },
  {
    dir: 'agent/etc/kubelet.conf.d',
    names: /^(?!00-k3s-defaults\.conf$).*\.conf$/,
    advice: 'pass the settings that you need as flags of keelson takeover',
  },
  {
    dir: '/var/lib/rancher/credentialprovider',
    names: /^config\.yaml$/,
    advice: 'give the pods that pull from those registries an imagePullSecret first',
  },
  {
    dir: K3S.imagesDir,
    names: /\.(txt|tar\.bz2|tbz|tar\.lz4)$/i,
    advice:
      'the takeover copies the images that k3s has now; load later ones with keelson image load',
  },
]

/** Names all omissions, and warns of each file that one of them leaves unread. */
export function judgeOmissions(dataDir: string): readonly HealthFinding[] {
  const { ok, warning } = verdictsOf('settings')
  const unread = UNREAD_FILES.flatMap(({ dir, names, advice }) =>
    (unlessThrown(() => readdirSync(resolve(dataDir, dir))) ?? [])
      .filter((name) => names.test(name))
      .map((name) => {
        return warning(
          'SettingIgnored',
          `Keelson does not read ${resolve(dataDir, dir, name)}.`,
          advice,
        )
      }),
  )
  return [ok(`Unlike k3s, Keelson does not: ${K3S_OMISSIONS.join('; ')}.`), ...unread]
}
