<script lang="ts">
  // What a machine needs before the join command can use the chosen engine and GPUs.
  import { downloads_origin } from '../../lib/access/transport.ts';
  import type { Schemas } from '../../lib/api.ts';
  import { engine_install, type Engine, type Make } from '../../lib/engines/lent_engines.ts';
  import Command from '../controls/Command.svelte';
  const { kind, engine, gpus, wheel }: { kind: Schemas['JoinCommand']['kind']; engine: Engine; gpus: Make | null; wheel: string | null } = $props();
</script>

{#if kind === 'docker'}
  {#if gpus === 'NVIDIA'}<p>The machine needs the NVIDIA Container Toolkit.</p>
  {:else if gpus !== null}<p>The command passes the card to the container, which needs Linux. Integrated GPUs are not used.</p>{/if}
{:else if engine !== 'native'}
  <p>
    First, install the {engine} engine on the machine.
    <span class="second">
      {#if engine === 'transformers'}It is about 3 GB, and needs Python 3.11 or newer.
        {#if gpus === 'AMD'}Afterwards, install PyTorch’s build for ROCm with the same <code>pip</code>.{/if}
      {:else}This compiles llama.cpp for several minutes. It needs Python with venv and a C++ compiler{#if gpus === 'NVIDIA'}, and the CUDA Toolkit.
        {:else if gpus !== null}, a Vulkan driver, and the packages <code>glslc</code>, <code>libvulkan-dev</code> and <code>spirv-headers</code> (newer than those of Debian 12). Your user must be in the group <code>render</code>. Integrated GPUs are not used.
        {:else}.{/if}
      {/if}
    </span>
  </p>
  <Command command={engine_install(engine, gpus, downloads_origin(), wheel ?? '')} label="Copy" />
{/if}
