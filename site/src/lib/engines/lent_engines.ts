// The engines that a lender can add to the downloaded worker, and how each is installed.

export type Engine = 'native' | 'llama' | 'transformers';
export type Make = 'NVIDIA' | 'AMD' | 'Intel';
export const kMakes: Make[] = ['NVIDIA', 'AMD', 'Intel'];

const kLlamaPackage = 'llama-cpp-python==0.3.38';

export const engine_folder = (engine: Engine) => `$HOME/.local/share/muster/${engine}`;
export const engine_image = (engine: Engine) => (engine === 'native' ? 'muster-worker' : `muster-worker-${engine}`);
// The download with that image, named as by ./dev package.
export const image_file = (engine: Engine) => `${engine_image(engine)}-image.tar.gz`;

export function docker_gpu_flags(engine: Engine, make: Make): string {
  if (make !== 'NVIDIA') return '--device /dev/dri --group-add "$(stat -c %g /dev/dri/renderD128)"';
  // Only NVIDIA's runtime mounts the file through which Vulkan finds the driver.
  return engine === 'llama' ? '--runtime=nvidia --gpus=all' : '--gpus=all';
}

// The name of muster's wheel among the downloads, or null. It is safe within a shell's double quotes.
export function offered_wheel(downloads: { name: string }[]): string | null {
  return downloads.find(({ name }) => /^muster-[\w.+-]+\.whl$/.test(name))?.name ?? null;
}

// Why the engine cannot be chosen; empty if it can. `kind` is that of a join command. `gpus` is null for a lender who withholds them.
export function engine_obstacle(engine: Engine, kind: string, gpus: Make | null, wheel: string | null): string {
  if (engine === 'llama') return '';
  if (engine === 'native') return gpus === null ? '' : 'GPUs need one of the other engines.';
  if (gpus === 'Intel' || (gpus === 'AMD' && kind === 'docker')) return `It cannot use ${gpus} GPUs${kind === 'docker' ? ' in Docker' : ''}.`;
  return kind === 'program' && wheel === null ? 'This pool does not offer it. Its operator can add muster’s wheel to the downloads.' : '';
}

// Installs the engine into engine_folder(). Running it again replaces llama.cpp's backend.
export function engine_install(engine: 'llama' | 'transformers', gpus: Make | null, site: string, wheel: string): string {
  const folder = engine_folder(engine), venv = `python3 -m venv "${folder}"`, pip = `"${folder}/bin/pip" install`;
  if (engine === 'transformers') {
    const file = wheel.replace(/(x86_64|aarch64)\.whl$/, () => '$(uname -m).whl');
    return `${venv} && ${pip} "muster[transformers] @ ${site}/downloads/${file}"`;
  }
  const backend = gpus === null ? '' : `CMAKE_ARGS=-DGGML_${gpus === 'NVIDIA' ? 'CUDA' : 'VULKAN'}=ON `;
  return `${venv} && ${backend}${pip} --force-reinstall --no-deps --no-cache-dir ${kLlamaPackage}`;
}
