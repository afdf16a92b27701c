// `npm run release`: for each architecture a tarball, a .deb and an OCI image, and their SBOMs.
import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { root, version } from './checkout.mjs'
import { debVersion, makeDeb } from './deb.mjs'
import { makeImage } from './image.mjs'
import { isInstalled, run } from './programs.mjs'
import { sbomText } from './sbom.mjs'
import { fetchSystemPackages } from './system-packages.mjs'
import { TARGETS } from './targets.mjs'
import { makeTree } from './tree.mjs'

const USAGE = `usage: npm run release -- [--quick] [--arch x64|arm64]... [DIR]
  --quick  compress less, and without --arch build only this machine's architecture
  DIR      artifacts/release by default`

function fail(message) {
  process.stderr.write(`${message}\n`)
  process.exit(1)
}

function readArguments() {
  const options = { quick: { type: 'boolean' }, arch: { type: 'string', multiple: true } }
  try {
    const { values, positionals } = parseArgs({ options, allowPositionals: true })
    if (positionals.length > 1) throw new Error(`unexpected argument ${positionals[1]}`)
    const names = values.arch ?? (values.quick ? [process.arch] : TARGETS.map(({ arch }) => arch))
    const out = resolve(positionals[0] ?? join(root, 'artifacts/release'))
    return { out, isQuick: values.quick, targets: [...new Set(names.map(targetOf))] }
  } catch (error) {
    return fail(`${error.message}\n${USAGE}`)
  }
}

function targetOf(name) {
  const target = TARGETS.find(({ arch, debian }) => name === arch || name === debian)
  if (target === undefined) throw new Error(`there is no release for the architecture ${name}`)
  return target
}

function checkPrograms({ arch, compiler, emulator }) {
  const needed = ['apt-get', 'dpkg-deb', 'micromamba', 'readelf', compiler, emulator ?? []].flat()
  const lacking = needed.filter((program) => !isInstalled(program))
  if (lacking.length === 0) return
  const hint = emulator ? '; .ci/tools cross installs the cross compiler and QEMU' : ''
  fail(`a release for ${arch} needs ${lacking.join(', ')}${hint}`)
}

/** Returns the names of the files. */
async function release(target, { out, isQuick }, work) {
  const name = `keelson-${version}-linux-${target.arch}`
  const files = {
    tarball: `${name}.tar.gz`,
    deb: `keelson_${debVersion}_${target.debian}.deb`,
    sbom: `${name}.cdx.json`,
    image: `${name}.oci.tar`,
    imageSbom: `${name}.oci.cdx.json`,
  }
  const tree = join(work, name)
  const system = fetchSystemPackages(target, work)
  const components = await makeTree(tree, target, system, work)
  const owner = ['--owner=0', '--group=0', '--numeric-owner', '--sort=name']
  const gzip = isQuick ? 'gzip -1' : 'gzip'
  run(work, 'tar', ...owner, '-I', gzip, '-cf', join(out, files.tarball), name)
  makeDeb(join(out, files.deb), tree, target, isQuick ? 'none' : 'xz')
  writeFileSync(join(out, files.sbom), sbomText('application', target, components))
  await makeImage(join(out, files.image), tree, target, system.base.dir)
  const inImage = [...components, ...system.base.components]
  writeFileSync(join(out, files.imageSbom), sbomText('container', target, inImage))
  return Object.values(files)
}

function checksumLine(dir, file) {
  const hash = createHash('sha256').update(readFileSync(join(dir, file)))
  return `${hash.digest('hex')}  ${file}\n`
}

const settings = readArguments()
const { out, targets } = settings
for (const target of targets) checkPrograms(target)
process.umask(0o022)
mkdirSync(out, { recursive: true })
const files = []
for (const target of targets) {
  const work = mkdtempSync(join(realpathSync(tmpdir()), 'keelson-release-'))
  try {
    files.push(...(await release(target, settings, work)))
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}
writeFileSync(join(out, 'SHA256SUMS'), files.map((file) => checksumLine(out, file)).join(''))
for (const file of [...files, 'SHA256SUMS']) process.stdout.write(`${join(out, file)}\n`)
