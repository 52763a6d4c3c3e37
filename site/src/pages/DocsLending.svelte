<script lang="ts">
  import Article from '../parts/display/Article.svelte';
</script>

<Article title="Lending a machine">
  <p>A lent machine runs <code>muster worker</code>. The worker makes one outbound TLS connection to the pool’s server. It needs no open ports and gives no one a login on your machine. To get started, <a href="/join">create a join command</a>.</p>
  <h2>Resources and privacy</h2>
  <p>The worker downloads each job’s model and receives its prompts, including those of private runs. It may also store answers. It never runs code that comes with a model.</p>
  <p>It computes at low priority, so your own programs come first. The join page limits its cores, memory, disk space and hours, and lets it use GPUs only if you tick the box. On the machine, <code>muster status</code> shows what it does, what it has contributed and its disk use. If it does not start, run <code>muster doctor</code> with the same flags.</p>
  <p>The machine’s ID, activity and item counts are public. Only you and the pool’s operators can see its label, hours and disk use.</p>
  <h2>Pausing</h2>
  <p>Select Pause under <a href="/machines/mine">My machines</a>, or run <code>muster machine pause --for 2h</code> on the machine. The model stops and its memory is free within seconds. Other machines take over the work, and the machine keeps its reputation.</p>
  <h2>Stopping the worker</h2>
  <p>Press Ctrl-C, or run <code>muster service remove worker</code> or <code>docker stop -t 70</code>, at any time. Other machines take over its work. To leave the pool, drain or remove it under <a href="/machines/mine">My machines</a>.</p>
  <h2 id="quarantine">Quarantine</h2>
  <p>Machines check each other’s answers. One that is <a href="/docs/scores#strikes">repeatedly outvoted</a> gets no more work, and its page lists the disputed items. Faulty hardware can cause this, so test the memory, turn off overclocking, and update the drivers and muster. Then ask an operator to run <code>muster pardon MACHINE</code>.</p>
</Article>
