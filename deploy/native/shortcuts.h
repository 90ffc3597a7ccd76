/* What sessions do most, without the way through Python's general functions: a cell of a column, a field of an API
 * object, a method, a name of a module, a vector added to a row. setup.py has mypyc call these.
 *
 * No rule of scheduling is here. Each shortcut checks that it has exactly the plain case before it, and leaves all
 * else to the function that Python would have called, or refuses it. */

#pragma once
#include <CPy.h>
#define NPY_NO_DEPRECATED_API NPY_API_VERSION
#include <numpy/ndarraytypes.h>

/* ---------------------------------------------------------------- cells */

/* Where `column[row]` lies, if that is a cell of a memoryview which may be written to; else NULL. */
static inline char *address_of(PyObject *column, CPyTagged row) {
    if (!PyMemoryView_Check(column) || !CPyTagged_CheckShort(row)) return NULL;
    if (((PyMemoryViewObject *)column)->flags & _Py_MEMORYVIEW_RELEASED) return NULL;
    Py_buffer *view = PyMemoryView_GET_BUFFER(column);
    Py_ssize_t index = CPyTagged_ShortAsSsize_t(row);
    if (view->ndim != 1 || view->readonly || view->suboffsets || index < 0 || index >= view->shape[0]) return NULL;
    return (char *)view->buf + index * view->strides[0];
}

/* As the module struct has it; 0 for all but the machine's own simple ones. */
static inline char format_of(PyObject *column) {
    const char *format = PyMemoryView_GET_BUFFER(column)->format;
    return format[0] && !format[1] ? format[0] : 0;
}

static PyObject *get_item(PyObject *column, CPyTagged row) {
    char *cell = address_of(column, row);
    switch (cell ? format_of(column) : 0) {
        case 'd': return PyFloat_FromDouble(*(double *)cell);
        case 'l': return PyLong_FromLong(*(long *)cell);
        case 'B': return PyLong_FromLong(*(unsigned char *)cell);
        case '?': return Py_NewRef(*cell ? Py_True : Py_False);
    }
    PyObject *index = CPyTagged_AsObject(row), *item = PyObject_GetItem(column, index);
    Py_DECREF(index);
    return item;
}

static double get_float(PyObject *column, CPyTagged row) {
    char *cell = address_of(column, row);
    if (likely(cell && format_of(column) == 'd')) return *(double *)cell;
    PyObject *item = get_item(column, row);
    if (!item) return CPY_FLOAT_ERROR;
    double amount = PyFloat_AsDouble(item);
    Py_DECREF(item);
    return amount == -1.0 && PyErr_Occurred() ? CPY_FLOAT_ERROR : amount;
}

static int set_item(PyObject *column, CPyTagged row, PyObject *item) {
    char *cell = address_of(column, row);
    if (cell && format_of(column) == '?' && PyBool_Check(item)) {
        *cell = item == Py_True;
        return 0;
    }
    PyObject *index = CPyTagged_AsObject(row);
    int status = PyObject_SetItem(column, index, item);
    Py_DECREF(index);
    return status;
}

static int set_float(PyObject *column, CPyTagged row, double amount) {
    char *cell = address_of(column, row);
    if (likely(cell && format_of(column) == 'd')) {
        *(double *)cell = amount;
        return 0;
    }
    PyObject *item = PyFloat_FromDouble(amount);
    int status = item ? set_item(column, row, item) : -1;
    Py_XDECREF(item);
    return status;
}

/* ---------------------------------------------------------------- rows */

static inline int is_array(PyObject *object, int dimensions) {
    static PyTypeObject *ndarray;
    if (!ndarray && !strcmp(Py_TYPE(object)->tp_name, "numpy.ndarray")) ndarray = Py_TYPE(object);
    PyArrayObject *array = (PyArrayObject *)object;
    return Py_TYPE(object) == ndarray && PyArray_NDIM(array) == dimensions && PyArray_TYPE(array) == NPY_DOUBLE
        && PyArray_ISBEHAVED(array);
}

/* `cache.deltas.add`. The cells of a node lie far apart, so those that stay as they are are not touched. */
static int add_vector(PyObject *block, CPyTagged row, PyObject *vector, double sign) {
    PyArrayObject *sums = (PyArrayObject *)block, *amounts = (PyArrayObject *)vector;
    if (!is_array(block, 2) || !is_array(vector, 1) || PyArray_DIM(sums, 0) != PyArray_DIM(amounts, 0)
        || !CPyTagged_CheckShort(row) || row >> 1 >= (CPyTagged)PyArray_DIM(sums, 1)) {
        PyErr_SetString(PyExc_ValueError, "the table has no such row, or the vector is not one of its");
        return -1;
    }
    char *first = PyArray_BYTES(sums) + (row >> 1) * PyArray_STRIDE(sums, 1), *given = PyArray_BYTES(amounts);
    npy_intp count = PyArray_DIM(sums, 0), step = PyArray_STRIDE(sums, 0), given_step = PyArray_STRIDE(amounts, 0);
    for (npy_intp place = 0; place < count; place++) {
        double amount = *(double *)(given + place * given_step);
        if (amount != 0) *(double *)(first + place * step) += sign * amount;
    }
    return 0;
}

/* ---------------------------------------------------------------- texts */

/* With one dash in a sentence, mypyc would ask Unicode's tables about each of its letters. */
static char is_printable(PyObject *text) {
    int kind = PyUnicode_KIND(text);
    const void *data = PyUnicode_DATA(text);
    for (Py_ssize_t place = 0, count = PyUnicode_GET_LENGTH(text); place < count; place++) {
        Py_UCS4 character = PyUnicode_READ(kind, data, place);
        if (unlikely(character - ' ' > '~' - ' ') && !Py_UNICODE_ISPRINTABLE(character)) return 0;
    }
    return 1;
}

/* ---------------------------------------------------------------- names */

/* Each place in the code remembers what it found under a name while the dict has not changed, as the interpreter does.
 * After Python 3.11 dicts no longer tell that. */
typedef struct {
    uint64_t version;
    PyObject *found; /* the dict holds it */
} Named;

static __attribute__((noinline)) PyObject *get_named(PyObject *names, PyObject *name, Named *named) {
#if PY_VERSION_HEX < 0x030C0000
    if (likely(PyDict_CheckExact(names))) {
        uint64_t version = ((PyDictObject *)names)->ma_version_tag;
        if (unlikely(named->version != version)) *named = (Named){version, PyDict_GetItem(names, name)};
        if (likely(named->found != NULL)) return Py_NewRef(named->found);
    }
#endif
    return CPyDict_GetItem(names, name);
}

#define GET_NAMED(names, name) ({ static Named named; get_named(names, name, &named); })

/* ---------------------------------------------------------------- fields */

/* Each place in the code remembers where the class that it saw last has the field, as the interpreter does. Python
 * gives a class another version when it or one of its bases is changed. */
typedef struct {
    PyObject *name;
    unsigned int version;
    int offset; /* 0: it is no slot */
} Slot;

static Slot slot_of(PyTypeObject *type, PyObject *name) {
    PyObject *found = PyUnicode_CheckExact(name) ? _PyType_Lookup(type, name) : NULL; /* gives the class a version */
    Slot slot = {Py_NewRef(name), type->tp_version_tag, 0};
    if (slot.version && type->tp_getattro == PyObject_GenericGetAttr && found && Py_IS_TYPE(found, &PyMemberDescr_Type)
        && PyType_IsSubtype(type, PyDescr_TYPE(found))) {
        PyMemberDef *member = ((PyMemberDescrObject *)found)->d_member;
        if (member->type == T_OBJECT_EX && !(member->flags & ~READONLY)) slot.offset = member->offset;
    }
    return slot;
}

static __attribute__((noinline)) PyObject *get_field(PyObject *object, PyObject *name, Slot *slot) {
    if (unlikely(slot->version != Py_TYPE(object)->tp_version_tag || slot->name != name)) {
        Py_XDECREF(slot->name);
        *slot = slot_of(Py_TYPE(object), name);
    }
    PyObject *field = slot->offset ? *(PyObject **)((char *)object + slot->offset) : NULL;
    return field ? Py_NewRef(field) : PyObject_GetAttr(object, name);
}

#undef CPyObject_GetAttr
#define CPyObject_GetAttr(object, name) ({ static Slot slot; get_field(object, name, &slot); })

/* ---------------------------------------------------------------- methods */

/* The same for a method of objects that have no dict in which another one could be. */
typedef struct {
    unsigned int version;
    PyObject *function; /* the class holds it; NULL: it is no such method */
} Method;

static Method method_of(PyTypeObject *type, PyObject *name) {
    PyObject *found = _PyType_Lookup(type, name);
    int is_plain = type->tp_version_tag && type->tp_getattro == PyObject_GenericGetAttr && !type->tp_dictoffset
        && !PyType_HasFeature(type, Py_TPFLAGS_MANAGED_DICT) && found
        && PyType_HasFeature(Py_TYPE(found), Py_TPFLAGS_METHOD_DESCRIPTOR);
    return (Method){type->tp_version_tag, is_plain ? found : NULL};
}

static __attribute__((noinline)) PyObject *call_method(
    PyObject *name, PyObject *const *arguments, size_t count, PyObject *keywords, Method *method
) {
    PyTypeObject *type = Py_TYPE(arguments[0]);
    if (unlikely(method->version != type->tp_version_tag)) *method = method_of(type, name);
    if (!method->function) return PyObject_VectorcallMethod(name, arguments, count, keywords);
    PyObject *function = Py_NewRef(method->function);
    PyObject *answer = PyObject_Vectorcall(function, arguments, PyVectorcall_NARGS(count), keywords);
    Py_DECREF(function);
    return answer;
}

/* mypyc calls this with one name at each place. */
#define PyObject_VectorcallMethod(...) ({ static Method method; call_method(__VA_ARGS__, &method); })
