import { command, type CtlCommand } from '../command.ts'
import { complete } from '../args/complete.ts'
import { CtlError } from '../ctl-error.ts'
import { lineOf, raw } from '../output/line.ts'

/** Each script calls `__complete` and falls back to file names if it returns nothing. */
const SCRIPTS: Readonly<Record<string, string>> = {
  bash: `_keelson() {
  local IFS=$' \\t\\n' words word begun=\${COMP_WORDS[COMP_CWORD]}
  # Bash breaks words at = and : too, and completes only the part after them.
  read -ra words <<<"\${COMP_LINE:0:COMP_POINT}"
  [[ "\${COMP_LINE:0:COMP_POINT}" == *[[:space:]] ]] && words+=('')
  word=\${words[\${#words[@]}-1]}
  [[ $begun == [=:] ]] && begun=''
  IFS=$'\\n'
  COMPREPLY=($(keelson ctl __complete -- "\${words[@]:1}" 2>/dev/null | cut -f1))
  COMPREPLY=("\${COMPREPLY[@]#"\${word%"$begun"}"}")
}
complete -o default -F _keelson keelson
`,
  zsh: `#compdef keelson
_keelson() {
  local -a found
  found=("\${(@f)$(keelson ctl __complete -- "\${(@)words[2,CURRENT]}" 2>/dev/null)}")
  found=("\${(@)found//:/\\\\:}")
  found=("\${(@)found/$'\\t'/:}")
  if [[ -n "\${found[*]}" ]]; then _describe keelson found; else _files; fi
}
compdef _keelson keelson
`,
  fish: `function __keelson_complete
  set -l words (commandline -opc) (commandline -ct)
  set -l found (keelson ctl __complete -- $words[2..] 2>/dev/null)
  if test -n "$found"
    printf '%s\\n' $found
  else
    __fish_complete_path (commandline -ct)
  end
end
complete -c keelson -f -a '(__keelson_complete)'
`,
  powershell: `Register-ArgumentCompleter -Native -CommandName keelson -ScriptBlock {
  param($begun, $line, $position)
  $words = @($line.CommandElements | Select-Object -Skip 1 |
    Where-Object { $_.Extent.StartOffset -lt $position } | ForEach-Object { "$_" })
  # Versions before 7.3 drop an empty argument unless it is quoted.
  $empty = if ($PSVersionTable.PSVersion -lt [version]'7.3') { '""' } else { '' }
  if ($begun -eq '') { $words += $empty }
  keelson ctl __complete '--' @words 2>$null | ForEach-Object {
    $word, $about = $_ -split "\`t", 2
    if (-not $about) { $about = $word }
    [System.Management.Automation.CompletionResult]::new($word, $word, 'ParameterValue', $about)
  }
}
`,
}

const DETAILS = `
bash:  source <(keelson ctl completion bash)
zsh:   source <(keelson ctl completion zsh)
fish:  keelson ctl completion fish | source
PowerShell:  keelson ctl completion powershell | Out-String | Invoke-Expression
`

const completionCommand = command('completion', {
  usage: '[bash|zsh|fish|powershell]',
  about: 'Generate completion script',
  details: DETAILS,
  run: async ({ args, ctl, program }) => {
    const [shell] = args
    if (shell === undefined || args.length > 1) {
      throw new CtlError('failed', `accepts 1 arg(s), received ${args.length}`)
    }
    const script = new Map(Object.entries(SCRIPTS)).get(shell)
    if (script === undefined) {
      throw new CtlError(
        'failed',
        `invalid argument "${shell}" for "${program.root.name} completion"`,
      )
    }
    await ctl.io.write(script)
  },
})

/** Called by the completion scripts with the words typed so far. The last is incomplete. */
const completeCommand = command('__complete', {
  about: 'Prints completion candidates for a command line',
  hidden: true,
  usage: '<words>',
  run: async ({ args, ctl, program }) => {
    // These commands work both as `keelson ctl get` and as `keelson get`.
    const words = args[0] === 'ctl' && args.length > 1 ? args.slice(1) : args
    const found = complete(program.root, words)
    await ctl.say(
      ...found.map(({ word, about }) => (about === '' ? word : lineOf(word, raw('\t'), about))),
    )
  },
})

/** `completion` and the hidden command that its scripts call. */
export const completionCommands: readonly CtlCommand[] = [completionCommand, completeCommand]
