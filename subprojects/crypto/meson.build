# Digests, random numbers, member certificates, tokens and sealed secrets.
project('crypto', 'cpp', default_options: ['cpp_std=c++20', 'warning_level=3'])

sources = files('src/api_token.cpp', 'src/digest.cpp', 'src/identity.cpp', 'src/openssl_text.cpp', 'src/random.cpp',
  'src/seal.cpp', 'src/sealed_value.cpp', 'src/trust_roots.cpp')
needs = [subproject('store').get_variable('store_dep'), dependency('libcrypto'), dependency('libsodium')]
lib = static_library('holdfast_crypto', sources, include_directories: 'include', dependencies: needs)
crypto_dep = declare_dependency(link_with: lib, include_directories: 'include', dependencies: needs)
