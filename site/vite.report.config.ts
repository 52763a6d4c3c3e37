// Builds dist/report.html, the page of `--html`. It holds its script and styles, so that it opens without a server.
import { svelte } from '@sveltejs/vite-plugin-svelte';
import fs from 'node:fs';
import path from 'node:path';
import { defineConfig, type Plugin } from 'vite';

function single_file(): Plugin {
  return {
    name: 'single-file',
    enforce: 'post',
    generateBundle(_options, bundle) {
      let script = '', styles = '';
      for (const [name, file] of Object.entries(bundle)) {
        if (file.type === 'chunk') script += file.code;
        else styles += String(file.source);
        delete bundle[name];
      }
      if (/<\/?script/i.test(script) || /<\/style/i.test(styles)) this.error('the code has a tag that would end its element');
      const page = fs.readFileSync(path.resolve(import.meta.dirname, 'src/report/report.html'), 'utf8');
      this.emitFile({ type: 'asset', fileName: 'report.html', source: page.replace('/* STYLES */', () => styles).replace('/* SCRIPT */', () => script) });
    },
  };
}

export default defineConfig({
  plugins: [svelte(), single_file()],
  publicDir: false,
  build: { target: 'es2023', rolldownOptions: { checks: { bundlerTimings: false } }, emptyOutDir: false, reportCompressedSize: false, lib: { entry: 'src/report/main.ts', name: 'report', formats: ['iife'] } },
  define: { 'process.env.NODE_ENV': '"production"' },
});
