// The one image of a run, and the scripts in it. They report to a journal in the shared folder, so
// that the judges depend neither on the cluster's network nor on its API.
import { join } from 'node:path'
import { loadArchive } from '../../../kube/addons/images/load-archive.ts'
import { ImageStore } from '../../../kube/addons/images/image-store.ts'
import { REGISTRY_DIR } from '../../../machines/layout/node-names.ts'
import { writeLocalImage, type HostBuiltTestImage } from '../../workloads/local-image.ts'
import { PROXY_IMAGE } from '../../../kube/addons/haproxy/container.ts'

/** The names of the image, one for each version of a workload. */
export const IMAGES: readonly string[] = [1, 2, 3].map((tag) => `chaos.test/load:${tag}`)
export const SANDBOX_IMAGE = 'chaos.test/sandbox:1'

/** The file name of the journal. Each line is `UPTIME EVENT POD NODE`. */
export const JOURNAL = 'journal'

/** The isolated pod listens on both ports, and its policy opens the first. */
export const VAULT_PORTS = { allowed: 8080, denied: 8081 } as const

const REPLY = "printf 'Content-Type: text/plain\\r\\n\\r\\n'"

const SCRIPTS = {
  'bin/note': `read -r now _ </proc/uptime
echo "$now $1 $HOSTNAME $NODE" >>/shared/${JOURNAL}`,
  // It takes a while to stop, so that a successor which starts too early meets it.
  'bin/serve': `trap 'sleep 1; exit' TERM
httpd -f -h /www & wait`,
  // All machines share the kernel, which holds the lock for exactly as long as the container runs.
  'bin/ordinal': `exec 9>"/shared/$HOSTNAME.lock"
if flock -n 9; then note start; else note twin; fi
exec serve`,
  'bin/vault': `trap exit TERM
mkdir -p /shared/vaults
echo "$POD_IP" >"/shared/vaults/$NODE"
httpd -h /www -p ${VAULT_PORTS.denied}
httpd -f -h /www -p ${VAULT_PORTS.allowed} & wait`,
  'bin/prober': `trap exit TERM
probe() { printf 'GET /cgi-bin/probe?%s HTTP/1.0\\r\\n\\r\\n' "$1" | timeout 2 nc "$ip" "$2"; }
while sleep 0.4; do
  for ip in $(cat /shared/vaults/*); do
    probe denied ${VAULT_PORTS.denied} &
    [ $((round % 5)) -ne 0 ] || probe allowed ${VAULT_PORTS.allowed} &
  done
  round=$((round + 1))
done >/dev/null 2>&1`,
  'www/cgi-bin/probe': `note "$QUERY_STRING"
${REPLY}`,
  // The first newline ends a record that a full disk has cut short.
  'www/cgi-bin/append': `${REPLY}
printf '\\n%s\\n' "$QUERY_STRING" |
  dd of=/data/records oflag=append conv=notrunc,fsync 2>/dev/null && echo "stored $HOSTNAME"`,
  'www/cgi-bin/records': `${REPLY}
echo "records of $HOSTNAME"
cat /data/records 2>/dev/null
echo end`,
}

/** The image, under the first of its names. */
export const LOAD_IMAGE: HostBuiltTestImage = {
  name: SANDBOX_IMAGE,
  programs: { flock: 'flock' },
  files: {
    ...Object.fromEntries(
      Object.entries(SCRIPTS).map(([path, text]) => [path, `#!/bin/sh\n${text}\n`]),
    ),
    'www/index.html': 'served\n',
  },
  modes: Object.fromEntries(Object.keys(SCRIPTS).map((path) => [path, 0o755])),
  cmd: ['sleep', 'inf'],
}

/** Builds the image from this host's programs, and puts it into the registry of `dir`. */
export async function storeImages(
  dir: string,
  hasIngress = false,
  more: readonly HostBuiltTestImage[] = [],
): Promise<void> {
  const file = join(dir, 'image.tar')
  await writeLocalImage(file, LOAD_IMAGE)
  const store = await ImageStore.open(join(dir, REGISTRY_DIR))
  for (const name of [SANDBOX_IMAGE, ...IMAGES]) await loadArchive(store, file, { name })
  const proxy = { name: PROXY_IMAGE, programs: { haproxy: 'haproxy' } }
  for (const image of hasIngress ? [proxy, ...more] : more) {
    await writeLocalImage(file, image)
    await loadArchive(store, file, { name: image.name })
  }
}
