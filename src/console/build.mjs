// Writes what is checked in: the page in built/, which tandemqd contains, and Grafana's dashboard.
// The first line of built/app.js has the checksum of all that they are made from, as
// tests/console/built_test.cpp computes it.
import { createHash } from 'node:crypto';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { build } from 'esbuild';
import { board } from './board.mjs';

const here = (name) => new URL(name, import.meta.url);
const sources = readdirSync(here('.'), { withFileTypes: true })
  .filter((one) => one.isFile() && one.name[0] !== '.').map((one) => one.name).sort();
const checksum = createHash('sha256');
for (const name of sources) checksum.update(readFileSync(here(name)));

// The licences require these notices in each copy. packaging/components ships them too.
const licences = ['preact', '@preact/signals', 'uplot']
  .map((name) => readFileSync(here(`node_modules/${name}/LICENSE`), 'utf8'));
const notice = [...licences.map((text) => /Copyright.*/.exec(text)[0]), '',
  /Permission[^]*/.exec(licences[0])[0],
  'htm: Copyright 2018 Google Inc., under the Apache License 2.0.\n'].join('\n');

await build({
  entryPoints: [here('page.js').pathname], outfile: here('built/app.js').pathname,
  bundle: true, minify: true, format: 'esm', target: 'es2022', legalComments: 'none',
  banner: { js: `// ${checksum.digest('hex')} of src/console: see build.mjs\n/* ${notice}*/` },
});
await build({
  entryPoints: [here('style.css').pathname], outfile: here('built/style.css').pathname,
  bundle: true, minify: true, target: 'es2022',
});
writeFileSync(here('built/index.html'), readFileSync(here('index.html')));
writeFileSync(here('../../etc/grafana/tandemq.json'), `${JSON.stringify(board, null, 2)}\n`);
