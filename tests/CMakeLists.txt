add_link_options(${MUSTER_TEST_LINKER})
# Unit tests sit beside their code; here is what spans several folders.
add_executable(sim_seeds sim/seeds.cc)
target_link_libraries(sim_seeds PRIVATE muster_sim)
muster_precompile(sim_seeds messages)
if(MUSTER_SANITIZE)
  muster_test(sim.sanitized sim_seeds 1 2)
elseif(MUSTER_WHOLE AND NOT MUSTER_QUICK)
  # A hundred pools under faults; thousands by ./dev sim.
  muster_test(sim.seeds sim_seeds 1 100)
  # A storage node retires from one researcher's job, and does not go to the other researcher.
  muster_test(sim.retiring_store sim_seeds 592951249 1)
  muster_test(sim.failed_item_with_all_classes sim_seeds 346 1)
  # Rates of wrong answers in pools with liars, and how soon a server of 10,000 notices who is lost.
  muster_test(sim.batches sim_seeds 1 1 batches)
  muster_test(sim.conversations sim_seeds 1 1 conversations)
  muster_test(sim.liars muster sim --liars 5000)
  muster_test(sim.detection muster sim --nodes 10000)
  muster_test(sim.scaling muster sim --scale 200)
endif()
if(MUSTER_SANITIZE)
  add_subdirectory(fuzz)  # The targets measure memory through the sanitizers' hooks.
endif()
if(MUSTER_SANITIZE OR MUSTER_ALL_TESTS)
  # From rows and answers to the result files, which spans several layers.
  add_executable(lm_eval_results_test scoring/lm_eval_results_test.cc)
  target_link_libraries(lm_eval_results_test PRIVATE muster_host muster_results source_folder GTest::gmock GTest::gtest_main)
  muster_precompile(lm_eval_results_test tests)
  muster_test(eval.lm_eval_results lm_eval_results_test)
  # Real roles over simulated ports, as text. One test a script.
  add_executable(interaction_test interaction/runner.cc interaction/commands.cc interaction/stage.cc
    interaction/sweep_test.cc interaction/repeated_job_test.cc interaction/partial_job_test.cc
    interaction/open_job_test.cc interaction/lopsided_pool_test.cc)
  target_include_directories(interaction_test PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}")
  # libc comes first for its regcomp(), as in cmake/muster.cmake.
  target_link_libraries(interaction_test PRIVATE -l:libc.so.6 muster_sim source_folder GTest::gmock GTest::gtest_main)
  muster_precompile(interaction_test tests)
  muster_test(roles.interaction interaction_test --gtest_filter=Commands.*)
  muster_test(roles.sweep interaction_test --gtest_filter=SimulatedSweep.*)
  muster_test(roles.partial_job interaction_test --gtest_filter=PartialJob.*)
  muster_test(roles.open_job interaction_test --gtest_filter=OpenJob*)
  muster_test(roles.repeated_job interaction_test --gtest_filter=Kinds/RepeatedJob.*)
  muster_test(roles.lopsided_pool interaction_test
    --gtest_filter=Shapes/Lopsided.*:ProvisionalScore.*:TrustedRedundancy.*:ReferenceClass.*)
  file(GLOB scripts CONFIGURE_DEPENDS interaction/*.txt)
  foreach(script ${scripts})
    get_filename_component(name "${script}" NAME_WE)
    muster_test(roles.interaction.${name} interaction_test --gtest_filter=interaction/Script.PrintsWhatItSays/${name})
  endforeach()
endif()
if(MUSTER_WHOLE)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  set(bin "${CMAKE_BINARY_DIR}/bin")
  set(models "${CMAKE_SOURCE_DIR}/build/models")
  # Runs a Python file as a module from the repository's root, so that it can import tests.support.
  function(add_python_test name python file)
    cmake_path(ABSOLUTE_PATH file NORMALIZE)
    file(RELATIVE_PATH module "${CMAKE_SOURCE_DIR}" "${file}")
    cmake_path(REMOVE_EXTENSION module)
    string(REPLACE / . module "${module}")
    add_test(NAME ${name} COMMAND "${python}" -m ${module} ${ARGN} WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
  endfunction()
  # Real processes, sockets, signals and disks. One test a file. The scenarios tell what they took, so they are alone.
  file(GLOB_RECURSE systems CONFIGURE_DEPENDS system/*_test.py)
  foreach(file ${systems})
    get_filename_component(name "${file}" NAME_WE)
    add_python_test(system.${name} Python3::Interpreter "${file}" --verbose)
    set_tests_properties(system.${name} PROPERTIES ENVIRONMENT
      "MUSTER_BIN=${bin};MUSTER_MODELS=${models}" TIMEOUT 900)
    if(name MATCHES "^scenario")
      set_tests_properties(system.${name} PROPERTIES RUN_SERIAL ON)
    endif()
  endforeach()
  # A browser drops its requests when a network interface comes or goes on this machine.
  foreach(name tutorial journey accounts view_website namespace proxy)
    set_tests_properties(system.${name}_test PROPERTIES RESOURCE_LOCK interfaces)
  endforeach()
  # One test a row, which is one method. The rows of a file are read from it when CMake runs; what waits much
  # and computes little runs beside others.
  function(add_rows folder python)
    file(GLOB files CONFIGURE_DEPENDS ${folder}/*_test.py)
    foreach(file ${files})
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${file}")
      get_filename_component(name "${file}" NAME_WE)
      string(REGEX REPLACE "_test$" "" name "${name}")
      file(STRINGS "${file}" lines REGEX "^class |^    def test_")
      foreach(line ${lines})
        if(line MATCHES "^class ([A-Za-z0-9]+)")
          set(class ${CMAKE_MATCH_1})
        elseif(line MATCHES "def test_([a-z0-9_]+)")
          set(row ${CMAKE_MATCH_1})
          add_python_test(${folder}.${name}.${row} "${python}" "${file}" --verbose ${class}.test_${row})
          set_tests_properties(${folder}.${name}.${row} PROPERTIES ENVIRONMENT
            "MUSTER_BIN=${bin};MUSTER_MODELS=${models};PYTHONWARNINGS=ignore::ResourceWarning" TIMEOUT 900)
        endif()
      endforeach()
    endforeach()
  endfunction()
  # A rogue against real processes.
  add_rows(insider "${CMAKE_SOURCE_DIR}/build/deps/tools/bin/python")
  # What users of such systems met, by its number.
  add_rows(faults "${Python3_EXECUTABLE}")
  # The wheel, the .deb and the tarball. ./dev test install adds the installations that download or compile.
  add_python_test(install.packages Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/install/packages_test.py" --verbose)
  set_tests_properties(install.packages PROPERTIES LABELS "builds.environment;builds.llama;builds.programs"
    ENVIRONMENT "MUSTER_BIN=${bin};MUSTER_MODELS=${models}" TIMEOUT 900)
  # The documentation tools, and that the command reference matches the help texts.
  add_test(NAME docs.tools COMMAND Python3::Interpreter "${CMAKE_SOURCE_DIR}/tools/docs_test.py")
  add_test(NAME docs.cli_reference COMMAND Python3::Interpreter "${CMAKE_SOURCE_DIR}/tools/cli_reference.py"
    --check --bin "${bin}")
  # The examples of the README and the manual.
  add_python_test(docs.transcript Python3::Interpreter docs/transcript_test.py)
  add_python_test(docs.examples Python3::Interpreter docs/examples.py)
  add_python_test(docs.slow_examples Python3::Interpreter docs/examples.py --slow)
  set_tests_properties(docs.examples docs.slow_examples PROPERTIES ENVIRONMENT
    "MUSTER_BIN=${bin};MUSTER_MODELS=${models}" TIMEOUT 1800)
  set_tests_properties(docs.slow_examples PROPERTIES LABELS long)
  # Longer, and with other seeds: ./dev chaos.
  add_python_test(system.chaos Python3::Interpreter "${CMAKE_SOURCE_DIR}/tools/chaos.py"
    --bin "${bin}" --model "${models}/random-neox" --seed 1 --minutes 0.7)
  set_tests_properties(system.chaos PROPERTIES RUN_SERIAL ON TIMEOUT 900)
  # The pages, on a stand-in for the server: units, sizes, and what they do in a browser. The rest: ./dev site walk.
  add_test(NAME website.pages COMMAND "${CMAKE_SOURCE_DIR}/dev" site)
  set_tests_properties(website.pages PROPERTIES LABELS builds.environment RUN_SERIAL ON TIMEOUT 1200)
  add_test(NAME website.quick COMMAND "${CMAKE_SOURCE_DIR}/dev" site quick)
  set_tests_properties(website.quick PROPERTIES LABELS builds.environment RUN_SERIAL ON TIMEOUT 1200)
  # A large job, smaller here; whole by ./dev bench large.
  add_python_test(system.large "${CMAKE_SOURCE_DIR}/build/deps/tools/bin/python"
    "${CMAKE_SOURCE_DIR}/bench/large.py" "${bin}" "${models}/random-neox" --items 2000 --stop 2 --every 4)
  set_tests_properties(system.large PROPERTIES LABELS "builds.environment;builds.programs;builds.muster-large" RUN_SERIAL ON TIMEOUT 900)
  # The transformers engine (python/tests). Each process spends seconds on imports, so the files are grouped.
  function(add_models_test name)
    list(TRANSFORM ARGN REPLACE "(.+)" "tests/\\1_test.py")
    add_test(NAME models.${name} WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}/python"
      COMMAND "${CMAKE_SOURCE_DIR}/build/deps/transformers/bin/python" -m pytest -q -rfEs ${ARGN})
    set_tests_properties(models.${name} PROPERTIES ENVIRONMENT
      "MUSTER_BIN=${bin};MUSTER_MODELS=${models};OMP_NUM_THREADS=1" TIMEOUT 900)
  endfunction()
  add_models_test(architectures architectures sharing generation batching cards)
  add_models_test(native_engine native_families native_engine text_rules sampling steps gpu_use notes model_sources
    transformers_import)
  add_models_test(files bad_input convert digest formats)
  add_models_test(lm_eval lm_eval plugin chat_faults gguf_metadata tasks_faults math_step)
  add_models_test(lm_eval_tasks tasks tasks_bad_input unsupported_settings)
  add_models_test(lm_eval_pool pool)
  add_models_test(lm_eval_pool_tasks tasks_pool)
  add_models_test(process machine serve)
  add_models_test(api api questions sweeps trainer versions)
  # `muster serve`. The Python of its clients runs the tests, except those that import the endpoint's code.
  function(add_serve_test name environment file)
    add_python_test(serve.${name} "${CMAKE_SOURCE_DIR}/build/deps/${environment}/bin/python"
      "${CMAKE_CURRENT_SOURCE_DIR}/serve/${file}_test.py" --verbose ${ARGN})
    set_tests_properties(serve.${name} PROPERTIES ENVIRONMENT "MUSTER_BIN=${bin};MUSTER_MODELS=${models}" TIMEOUT 900)
  endfunction()
  add_serve_test(parsing transformers parsing)
  add_serve_test(families transformers families)
  add_serve_test(http harnesses http)
  add_serve_test(harness harnesses command Harness)
  add_serve_test(local harnesses command Flags Local)
  add_serve_test(slurm harnesses command Slurm)
  add_serve_test(pool harnesses pool Scripted)
  add_serve_test(samples harnesses pool Samples)
  add_serve_test(cache harnesses pool Cache)
  add_serve_test(faults harnesses pool Faults)
  add_serve_test(inspect harnesses harnesses Harnesses.test_inspect_twice)
  add_serve_test(lm_eval harnesses harnesses Harnesses.test_lm_evals_local_chat_completions)
  # Models behind a server: mocks and `muster serve`, and in a long test Ollama and llama-server.
  file(GLOB files CONFIGURE_DEPENDS served/*_test.py)
  foreach(file ${files})
    string(REGEX REPLACE ".*/(.*)_test.py" "served.\\1" name "${file}")
    add_python_test(${name} Python3::Interpreter "${file}" --verbose)
    set_tests_properties(${name} PROPERTIES ENVIRONMENT "MUSTER_BIN=${bin};MUSTER_MODELS=${models}" TIMEOUT 900)
  endforeach()
  set_tests_properties(served.real_servers PROPERTIES LABELS "builds.chat_servers;builds.programs;long")
  # GGUF files on the llama engine.
  file(GLOB files CONFIGURE_DEPENDS llama/*_test.py)
  foreach(file ${files})
    string(REGEX REPLACE ".*/(.*)_test.py" "llama.\\1" name "${file}")
    add_python_test(${name} "${CMAKE_SOURCE_DIR}/build/deps/transformers/bin/python" "${file}" --verbose)
    set_tests_properties(${name} PROPERTIES LABELS "builds.environment;builds.llama;builds.programs"
      ENVIRONMENT "MUSTER_BIN=${bin};MUSTER_MODELS=${models}" TIMEOUT 900)
  endforeach()
  set_property(TEST llama.architectures APPEND PROPERTY LABELS long)
  # The native tokenizer against transformers.
  add_executable(engine_tokenizer_probe tokenizer/probe.cc)
  target_link_libraries(engine_tokenizer_probe PRIVATE muster_engine_tokenizer)
  add_python_test(engine.tokenizers "${CMAKE_SOURCE_DIR}/build/deps/transformers/bin/python"
    "${CMAKE_CURRENT_SOURCE_DIR}/tokenizer/transformers_test.py" --verbose)
  set_tests_properties(engine.tokenizers PROPERTIES LABELS "builds.environment;builds.engine_tokenizer_probe" ENVIRONMENT
    "MUSTER_TOKENIZER_PROBE=$<TARGET_FILE:engine_tokenizer_probe>;MUSTER_MODELS=${models}" TIMEOUT 900)
  # The engine against transformers' committed reference values; all of them by `./dev bench parity`.
  foreach(model random-neox pythia-14m pythia-70m SmolLM2-135M-Instruct)
    set(items 10)
    if(model MATCHES "^Smol")
      set(items 2)
    endif()
    add_python_test(parity.${model} Python3::Interpreter "${CMAKE_SOURCE_DIR}/bench/parity.py" "${bin}"
      "${models}/${model}" "${CMAKE_SOURCE_DIR}/tests/data/parity_${model}.jsonl.gz" --items ${items})
    set_tests_properties(parity.${model} PROPERTIES TIMEOUT 900)
  endforeach()
  # These would take CI past an hour on two slow cores. ./dev test runs them only by name or with `all`.
  get_property(long DIRECTORY PROPERTY TESTS)
  string(JOIN "|" pattern "insider.(duties|lines|malformed|office|says_what_others_say)" "faults.tokens.05_every_code_point"
    "models.(architectures|lm_eval_pool)" "system.(accounts_test|contract_test|failed_routes_test|gated_data_test|gpu_benchmark_test|long_text_test|chaos)" "website.pages"
    "serve.(harness|slurm|pool|cache)$" "models.(files|process)$" "sim.liars"
    "system.(gpu_cards|hashing|large_messages|option_pairs|share_weights)_test")
  list(FILTER long INCLUDE REGEX "^(${pattern})")
  set_property(TEST ${long} APPEND PROPERTY LABELS long)
endif()
